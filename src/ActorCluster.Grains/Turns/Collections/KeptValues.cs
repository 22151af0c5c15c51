using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Collections;

/// <summary>
/// Detects changes to values of durable collections that a field of the grain has kept from an earlier turn. Such a change would never be stored.
/// </summary>
sealed class KeptValues
{
    /// <summary>Each value costs one comparison per turn.</summary>
    const int MaxValues = 16;

    readonly Lock _gate = new();
    Kept[] _kept = [];

    /// <summary>Checks the kept values at the end of a turn, and adds those values of the turn to which a field refers.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="used">The values that the turn has read or stored.</param>
    /// <param name="isReadOnly">Whether the turn is read-only. A concurrent turn may be about to store a value that it has changed.</param>
    /// <exception cref="InvalidOperationException">A kept value has changed.</exception>
    public void Check(ReplicatedGrain grain, IEnumerable<TrackedValue> used, bool isReadOnly)
    {
        lock (_gate)
        {
            if (_kept.Length == 0 && !used.Any()) return;
            var held = KeptReferences.HeldBy(grain);
            if (held is null && _kept.Length == 0) return;
            var current = held is null ? [] : used.Select(value => Find(value, held)).OfType<Kept>().Take(MaxValues).ToList();
            Kept? changed = null;
            var remaining = new List<Kept>();
            foreach (var kept in _kept.Where(kept => !current.Exists(stored => ReferenceEquals(stored.Part, kept.Part))))
            {
                var latest = isReadOnly ? kept : Compare(kept, used);
                if (!ReferenceEquals(latest, kept)) changed = kept;
                if (latest is not null && (isReadOnly || held?.ContainsKey(kept.Part) == true)) remaining.Add(latest);
            }

            _kept = [.. remaining.Concat(current).TakeLast(MaxValues)];
            if (changed is null) return;
            throw new InvalidOperationException(
                $"{grain.GetType().Name}.{MemberDiscovery.SourceName(changed.Field)} refers to a value of collection '{changed.Value.Collection}' "
                + "from an earlier turn, and a change to that copy is not stored. Read the value from the collection in every call. "
                + "If the field is not meant to be stored, mark it [NonSerialized].");
        }
    }

    static Kept? Find(TrackedValue value, Dictionary<object, FieldInfo> held) =>
        value.Codec.PartsOf(value.Value).FirstOrDefault(held.ContainsKey) is { } part ? new Kept(value, held[part], part) : null;

    /// <summary>Returns the argument if its value is unchanged or was stored again. A changed value becomes the new baseline.</summary>
    static Kept? Compare(Kept kept, IEnumerable<TrackedValue> used)
    {
        var (_, codec, value, bytes) = kept.Value;
        try
        {
            return codec.LooksUnchanged(value, bytes) || used.Any(stored => stored.Codec.PartsOf(stored.Value).Any(IsKeptPart))
                ? kept
                : kept with { Value = kept.Value with { Bytes = codec.Write(value) } };
        }
        catch (NotSupportedException)
        {
            return null; // The caller reports the change and stops tracking the value.
        }

        bool IsKeptPart(object part) => ReferenceEquals(part, kept.Part);
    }

    /// <param name="Value">The value, as the turn that used it left it.</param>
    /// <param name="Field">The field that refers to the value.</param>
    /// <param name="Part">The object within the value to which the field refers.</param>
    sealed record Kept(TrackedValue Value, FieldInfo Field, object Part);
}
