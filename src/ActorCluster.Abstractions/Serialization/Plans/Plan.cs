using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>
/// Copies, compares, writes and reads the plain values of one type without boxing. A value is plain if it is a tree of objects that need no metadata
/// but their types. It always round-trips, so a copy replaces reading it back. The codecs handle all other values,
/// and leave the plain parts of those to plans again (<see cref="PartWriter"/>).
/// Invariant: a plan writes the bytes that the codecs write, and both its copy and what it reads equal what the codecs read.
/// </summary>
abstract class Plan
{
    StrongBox<bool>? _listsItsObjects;

    /// <summary>Gets whether nothing in a value can change, so that a copy may share it.</summary>
    public bool IsImmutable { get; protected init; }

    /// <summary>Gets whether writing a value runs computed properties, which may change it.</summary>
    public virtual bool HasGetters { get; protected init; }

    /// <summary>Gets whether a value has fields that are not stored, so that a copy can differ from it in those.</summary>
    public virtual bool DropsFields { get; protected init; }

    /// <summary>Gets the declared type.</summary>
    public abstract Type Type { get; }

    /// <summary>Gets the declared types of a value and of everything within it, apart from the members that derived classes add.</summary>
    public Type[] Types => field ??= [.. Children.SelectMany(child => child.Types).Append(Type).Distinct()];

    /// <summary>Gets whether every reference in a value is a string, or an object that a walk lists and that no copy shares.</summary>
    public virtual bool ListsItsObjects => (_listsItsObjects ??=
        new(IsImmutable == (Type.IsValueType || Type == typeof(string)) && Children.All(child => child.ListsItsObjects))).Value;

    /// <summary>Gets the plans of the members or the elements.</summary>
    protected virtual IEnumerable<Plan> Children => [];

    public static Plan Create(Type definition, Type[] types, params object?[] arguments) =>
        (Plan)Activator.CreateInstance(definition.MakeGenericType(types), arguments)!;

    /// <summary>Returns whether a value equals an earlier one, and has the same JSON.</summary>
    public virtual bool WritesLike(object value, in WrittenObject earlier) => false;

    /// <summary>Returns what <see cref="WritesLike"/> needs to know about a value that has been written.</summary>
    public virtual object Mark(object value) => value;

    /// <summary>Like <see cref="SameObject"/>, and completes the walk, which keeps the objects only of an equal value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="plain">The plain value.</param>
    /// <param name="walk">A new walk, or null if the caller does not need the objects.</param>
    public bool SameRoot(object? value, object? plain, WalkFindings? walk = null)
    {
        var findings = walk ?? new WalkFindings();
        var isSame = SameObject(value, plain, findings);
        findings.Complete(keepsObjects: isSame && walk is not null);
        return isSame;
    }

    /// <inheritdoc cref="Plan{T}.Same"/>
    public abstract bool SameObject(object? value, object? plain, WalkFindings walk);

    /// <inheritdoc cref="Plan{T}.Copy"/>
    public abstract object? CopyRoot(object? plain, WrittenJsonCopier? earlier = null);

    /// <inheritdoc cref="Plan{T}.TryWrite"/>
    public abstract bool TryWriteRoot(GraphWriter writer, object? value);

    /// <inheritdoc cref="Plan{T}.TryRead"/>
    public abstract bool TryReadRoot(ref Utf8JsonReader json, out object? value);
}

/// <inheritdoc cref="Plan"/>
abstract class Plan<T> : Plan
{
    public sealed override Type Type => typeof(T);

    /// <summary>
    /// Returns whether a value equals a plain one, and adds its mutable objects to the walk. The result is false if one of those objects occurs
    /// twice or has a class without a plan, so comparing a value with itself shows whether it can be copied.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Same(T? value, T? plain, WalkFindings walk)
    {
        if (value is null || plain is null) return value is null && plain is null;
        var isShared = !typeof(T).IsValueType && IsImmutable && ReferenceEquals(value, plain);
        return isShared || SameValue(value, plain, walk);
    }

    /// <summary>Returns a value that shares no mutable object with a plain one.</summary>
    /// <param name="plain">The value.</param>
    /// <param name="earlier">Supplies equal objects for a copy that no application code will see, or null.</param>
    public T? Copy(T? plain, WrittenJsonCopier? earlier) => IsImmutable || plain is null ? plain : CopyValue(plain, earlier);

    /// <summary>Writes a value that equals itself, and returns false if one of its scalars is not plain. The output is then incomplete.</summary>
    public bool TryWrite(GraphWriter writer, T? value)
    {
        if (value is not null) return TryWriteValue(writer, value);
        writer.Json.WriteNullValue();
        return true;
    }

    /// <summary>Reads the value that starts at the current token, and returns false unless the JSON has the form that the plan writes.</summary>
    public bool TryRead(ref Utf8JsonReader json, out T? value)
    {
        value = default;
        return json.TokenType == JsonTokenType.Null ? value is null : TryReadValue(ref json, ref value);
    }

    public sealed override bool SameObject(object? value, object? plain, WalkFindings walk) => value is T typed && Same(typed, (T?)plain, walk);

    public sealed override object? CopyRoot(object? plain, WrittenJsonCopier? earlier = null) => Copy((T?)plain, earlier);

    public sealed override bool TryWriteRoot(GraphWriter writer, object? value) => TryWrite(writer, (T?)value);

    public sealed override bool TryReadRoot(ref Utf8JsonReader json, out object? value)
    {
        var isRead = TryRead(ref json, out var typed);
        value = typed;
        return isRead;
    }

    protected abstract bool SameValue([DisallowNull] T value, [DisallowNull] T plain, WalkFindings walk);

    protected abstract T CopyValue([DisallowNull] T plain, WrittenJsonCopier? earlier);

    protected abstract bool TryWriteValue(GraphWriter writer, [DisallowNull] T value);

    protected abstract bool TryReadValue(ref Utf8JsonReader json, ref T? value);
}
