using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>
/// Detects changes to a copy of the state that a field of the grain has kept from an earlier turn. Such a change would never be stored.
/// </summary>
sealed class KeptReferences
{
    /// <summary>Each copy is at most as large as a state, and costs one comparison per turn.</summary>
    const int MaxCopies = 4;

    /// <summary>The number of objects that are examined per field.</summary>
    const int MaxSamples = 32;

    static readonly ConcurrentDictionary<(Type, int Generation), FieldInfo[]> KnownFields = new();

    readonly List<Kept> _copies = [];

    /// <summary>Checks the kept copies at the end of a turn, and keeps that turn's copy if a field refers to it.</summary>
    /// <param name="kept">The grain's kept copies, or null if it never had any.</param>
    /// <param name="grain">The grain.</param>
    /// <param name="serializer">The serializer of its state.</param>
    /// <param name="current">The state that the turn leaves, or null if the turn did not use the state.</param>
    /// <exception cref="InvalidOperationException">A kept copy has changed.</exception>
    public static void Check(ref KeptReferences? kept, ReplicatedGrain grain, GraphSerializer serializer, Encoded? current)
    {
        var changed = kept?.FindChanged(grain, serializer, current);
        if (current is not null && ReferencesTo(current, grain) is { } references) (kept ??= new()).Add(new(current, references));
        if (changed is null) return;
        var names = string.Join(", ", changed.Select(reference => MemberDiscovery.SourceName(reference.Field)).Distinct());
        throw new InvalidOperationException(
            $"{grain.GetType().Name}.{names} refers to a part of State from an earlier turn, and a change to that copy is not stored. "
            + "Read it from State in every call, for example through a property. If the field is not meant to be stored, mark it [NonSerialized].");
    }

    /// <summary>Returns a sample of the objects that the grain's fields may have kept from a turn, each with its field, or null.</summary>
    public static Dictionary<object, FieldInfo>? HeldBy(ReplicatedGrain grain)
    {
        Dictionary<object, FieldInfo>? held = null;
        foreach (var field in KnownFields.GetOrAdd((grain.GetType(), HotReload.Generation), static key => FieldsOf(key.Item1)))
        {
            var (value, budget) = (field.GetValue(grain), MaxSamples);
            Find(value, part => Note(part, field, value), ref budget);
        }

        return held;

        bool Note(object part, FieldInfo field, object? value)
        {
            // The object of a read-only field existed before any turn.
            if (!field.IsInitOnly || !ReferenceEquals(part, value)) (held ??= new(ReferenceEqualityComparer.Instance))[part] = field;
            return false;
        }
    }

    void Add(Kept copy)
    {
        // The oldest copy is usually that of OnActivateAsync, so it stays.
        if (_copies.Count == MaxCopies) _copies.RemoveAt(1);
        _copies.Add(copy);
    }

    List<Reference>? FindChanged(ReplicatedGrain grain, GraphSerializer serializer, Encoded? current)
    {
        List<Reference>? changed = null;
        for (var i = _copies.Count - 1; i >= 0; i--)
        {
            var (state, references) = _copies[i];
            var isAssignedBack = current is not null && references.Exists(reference => current.Findings.Seen.Contains(reference.Value));
            if (!isAssignedBack && serializer.HasChanged(state))
            {
                // The changed copy is the new baseline, so that only turns that change it fail.
                state = TryEncode(serializer, state);
                if (current is null || state?.Json.AsSpan().SequenceEqual(current.Json) != true) changed = references;
            }

            if (!isAssignedBack && state is not null && ReferencesTo(state, grain) is { } remaining) _copies[i] = new(state, remaining);
            else _copies.RemoveAt(i);
        }

        return changed;
    }

    static Encoded? TryEncode(GraphSerializer serializer, Encoded state)
    {
        try
        {
            return serializer.Encode(state.Type, state.Value);
        }
        catch (NotSupportedException)
        {
            return null; // The caller reports the change and stops tracking the copy.
        }
    }

    static List<Reference>? ReferencesTo(Encoded state, ReplicatedGrain grain)
    {
        List<Reference>? found = null;
        foreach (var field in KnownFields.GetOrAdd((grain.GetType(), HotReload.Generation), static key => FieldsOf(key.Item1)))
        {
            var (value, budget) = (field.GetValue(grain), MaxSamples);
            // A read-only field got its object before any turn, so the grain owns the object and has only lent it to the state.
            if (value is null || (field.IsInitOnly && state.Findings.Seen.Contains(value))) continue;
            if (Find(value, state.Findings.Seen.Contains, ref budget) is { } part) (found ??= []).Add(new(field, part));
        }

        return found;
    }

    /// <summary>Searches a value, and the collections, tuples and records in it, for a matching object. Services are not searched.</summary>
    static object? Find(object? value, Func<object, bool> matches, ref int budget)
    {
        if (budget-- <= 0 || value is null or string) return null;
        if (matches(value)) return value;
        try
        {
            foreach (var part in PartsOf(value))
            {
                if (Find(part, matches, ref budget) is { } found) return found;
                if (budget <= 0) break;
            }
        }
        catch (InvalidOperationException)
        {
            return null; // Another thread is changing the collection, so it does not belong to this grain alone.
        }

        return null;
    }

    static IEnumerable PartsOf(object value)
    {
        var type = value.GetType();
        if (value is IDictionary dictionary && TypeRules.IsFramework(type)) return ValuesOf(dictionary);
        if (value is Array || (TypeRules.IsFramework(type) && (value is ICollection || TypeRules.Is(type, typeof(HashSet<>)))))
            return (IEnumerable)value;
        return value is System.Runtime.CompilerServices.ITuple || (value is not IEnumerable && !TypeRules.IsFramework(type) && IsRecord(type))
            ? MemberDiscovery.DataFields(type).Select(field => field.GetValue(value))
            : Array.Empty<object>();
    }

    /// <summary>The <c>Values</c> property of a concurrent dictionary would copy all of them.</summary>
    static IEnumerable<object?> ValuesOf(IDictionary dictionary)
    {
        for (var entries = dictionary.GetEnumerator(); entries.MoveNext();) yield return entries.Value;
    }

    static bool IsRecord(Type type) => !type.IsValueType && MemberDiscovery.IsRecord(type);

    static FieldInfo[] FieldsOf(Type grain) =>
    [
        .. MemberDiscovery.FieldsOf(grain).Where(field => field.DeclaringType!.Assembly != typeof(ReplicatedGrain).Assembly
            && !MemberDiscovery.IsIgnored(field) && field.FieldType != typeof(string) && !TypeRules.IsInfrastructure(field.FieldType)
            && (!field.FieldType.IsValueType || field.FieldType.IsGenericType) && TypeRules.WhyUnsupported(field.FieldType) is null),
    ];

    readonly record struct Reference(FieldInfo Field, object Value);

    sealed record Kept(Encoded State, List<Reference> References);
}
