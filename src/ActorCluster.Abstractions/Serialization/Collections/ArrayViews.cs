using System.Runtime.InteropServices;

namespace ActorCluster.Serialization;

/// <summary>
/// The <see cref="Memory{T}"/> and <see cref="ArraySegment{T}"/> values of one state. Each is read back with an array of its own, so it would stop
/// showing the changes of a member whose elements it shares.
/// </summary>
sealed class ArrayViews
{
    static readonly TypeCache<Func<object, View?>?> Readers = new(ReaderOf);

    readonly List<(View View, string Member)> _views = [];

    /// <summary>Adds a value to the findings if it is a view of an array.</summary>
    public static void Note(WalkFindings findings, object value, string member)
    {
        if (Readers.Of(value.GetType())?.Invoke(value) is { Count: > 0 } view) (findings.Views ??= new())._views.Add((view, member));
    }

    /// <summary>Returns the members with a view whose elements can change through another member, or change that one.</summary>
    /// <param name="stored">The objects of the state.</param>
    HashSet<string> MembersThatShare(IReadOnlySet<object> stored)
    {
        HashSet<string> members = [];
        foreach (var ofArray in _views.GroupBy(found => (object)found.View.Array, ReferenceEqualityComparer.Instance))
        {
            var (end, writableEnd) = stored.Contains(ofArray.Key!) ? (int.MaxValue, int.MaxValue) : (0, 0);
            foreach (var (view, member) in ofArray.OrderBy(found => found.View.Offset))
            {
                if (view.Offset < (view.IsWritable ? end : writableEnd)) members.Add(member);
                end = Math.Max(end, view.Offset + view.Count);
                if (view.IsWritable) writableEnd = Math.Max(writableEnd, view.Offset + view.Count);
            }
        }

        return members;
    }

    /// <exception cref="NotSupportedException">A view shares its elements with another member.</exception>
    public void Check(Type state, IReadOnlySet<object> stored)
    {
        if (MembersThatShare(stored).FirstOrDefault() is not { } member) return;
        throw new NotSupportedException(
            $"The member {member} of {TypeNames.Display(state)} is a view of an array that another member stores too. Each is stored separately, "
            + "so a later change to one would not show in the other. Store the offset and the length and compute the view in a property, "
            + "or store a copy from ToArray.");
    }

    static Func<object, View?>? ReaderOf(Type type)
    {
        var isView = Array.Exists([typeof(Memory<>), typeof(ReadOnlyMemory<>), typeof(ArraySegment<>)], view => TypeRules.Is(type, view));
        var reader = isView ? typeof(Reader<>).MakeGenericType(type.GenericTypeArguments) : null;
        return reader?.GetMethod(nameof(Reader<>.Read))!.CreateDelegate<Func<object, View?>>();
    }

    readonly record struct View(Array Array, int Offset, int Count, bool IsWritable);

    static class Reader<T>
    {
        public static View? Read(object value)
        {
            var memory = value switch
            {
                ArraySegment<T> segment => (ReadOnlyMemory<T>)segment,
                Memory<T> writable => (ReadOnlyMemory<T>)writable,
                _ => (ReadOnlyMemory<T>)value,
            };
            return MemoryMarshal.TryGetArray(memory, out var part) ? new(part.Array!, part.Offset, part.Count, value is not ReadOnlyMemory<T>) : null;
        }
    }
}
