using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>Fails a turn that changes a copy of stored data through a field of the grain, which has kept that copy from an earlier turn.</summary>
static class GrainFields
{
    /// <summary>The number of references that are followed from a field. Services are not searched.</summary>
    const int StepsPerField = 128;

    /// <summary>Each kept copy costs one comparison per turn.</summary>
    const int MaxStates = 4, MaxValues = 16;

    static readonly TypeCache<(FieldInfo Field, string Name)[]> Known = new(FieldsOf);

    /// <exception cref="InvalidOperationException">A kept copy has changed.</exception>
    public static void Check(UnitOfWork work, ref KeptCopies? copies)
    {
        if (!work.HasCopies && copies is null) return;
        var grain = work.Grain;
        var fields = Known.Of(grain.GetType());
        if (fields.Length == 0) return;

        if (copies is null && RefersOnlyToServices(work, fields)) return;
        var current = work.Copies.Where(copy => IsTracked(copy, grain)).ToList();
        if (current.Count == 0 && copies is null) return;
        copies ??= new KeptCopies();
        var lost = copies.Check(current, ReferrersOf(grain, fields), work.IsReadOnly ? IsChangedState : IsChanged);
        copies.Trim(MaxStates, static kept => kept.Copy.Collection is null);
        copies.Trim(MaxValues, static kept => kept.Copy.Collection is not null);
        if (!copies.Copies.Any()) copies = null;
        if (lost is null) return;

        var names = string.Join(" or ", lost.Referrers);
        var what = lost.Copy.Collection is { } name ? $"a value of collection '{name}'" : "a part of State";
        throw new InvalidOperationException(
            $"{grain.GetType().Name}.{names} refers to {what} from an earlier turn, and a change to that copy is not stored. " +
            "Read it again in every call, for example through a property. If the field is not meant to be stored, mark it [NonSerialized].");
    }

    /// <summary>Most grains have only such fields, which need neither a search nor a record.</summary>
    static bool RefersOnlyToServices(UnitOfWork work, (FieldInfo Field, string Name)[] fields)
    {
        foreach (var (field, _) in fields)
        {
            if (field.GetValue(work.Grain) is not { } value) continue;
            if (ObjectLayout.Of(value).IsContainer) return false;
            if (field.IsInitOnly) continue;
            foreach (var copy in work.Copies)
                if (IsTracked(copy, work.Grain) && copy.Parts.Contains(value)) return false;
        }

        return true;
    }

    static bool IsTracked(WorkingCopy copy, ReplicatedGrain grain) => copy.Collection is not null || grain.Model.IsJson;

    /// <summary>A read does not check collection values, because a concurrent turn may be about to store one that it has changed.</summary>
    static bool IsChangedState(WorkingCopy copy) => copy.Collection is null && !copy.IsUnchanged();

    static bool IsChanged(WorkingCopy copy) => copy.Collection is null ? !copy.IsUnchanged() : !copy.LooksUnchanged();

    static List<Referrer> ReferrersOf(ReplicatedGrain grain, (FieldInfo Field, string Name)[] fields)
    {
        var referrers = new List<Referrer>(fields.Length);
        foreach (var (field, name) in fields)
        {
            if (field.GetValue(grain) is not { } value) continue;
            if (field.IsInitOnly && !ObjectLayout.Of(value).IsContainer) continue;
            var graph = new ObjectGraph(value, static (_, layout) => layout.IsContainer, StepsPerField);
            referrers.Add(new Referrer(name, graph.Objects, field.IsInitOnly ? value : null));
        }

        return referrers;
    }

    static (FieldInfo, string)[] FieldsOf(Type grain) =>
    [
        .. from field in MemberDiscovery.FieldsOf(grain)
           let type = field.FieldType
           where field.DeclaringType?.Assembly != typeof(ReplicatedGrain).Assembly && !MemberDiscovery.IsIgnored(field)
           where type != typeof(string) && (!type.IsValueType || type.IsGenericType)
           where !TypeRules.IsInfrastructure(type) && TypeRules.WhyUnsupported(type) is null
           where !(field.IsInitOnly && type.IsSealed && !ObjectLayout.OfType(type).IsContainer)
           select (field, MemberDiscovery.SourceName(field)),
    ];
}
