using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>Checks how an application node describes itself. All storage nodes act on a manifest that passes, also after they restart.</summary>
static class AttachRules
{
    /// <summary>The longest duration that a timer accepts.</summary>
    const ulong MaxTimerMs = uint.MaxValue - 1;

    static readonly ulong MaxDurationMs = (ulong)(TimeSpan.MaxValue.Ticks / TimeSpan.TicksPerMillisecond);

    /// <summary>Returns why a node is rejected, or null.</summary>
    /// <param name="attach">The node's description.</param>
    /// <param name="hostable">The kinds to which its token limits it, or null.</param>
    /// <param name="others">The builds that the cluster knows.</param>
    public static Failure? Check(AttachApplication attach, IReadOnlyCollection<string>? hostable, IReadOnlyList<Build> others)
    {
        if (attach.Manifest is not { } manifest) return Invalid("manifest is missing");
        if ((CheckNames(attach) ?? CheckKinds(manifest) ?? CheckIndexIds(manifest, others)) is { } problem) return Invalid(problem);
        if (KindClaims.Check(manifest, others) is { } claimed) return Failures.NotExecuted(ErrorCode.Refused, claimed);
        var foreign = manifest.Kinds.Select(kind => kind.Name).Where(kind => hostable?.Contains(kind) == false).ToList();
        return foreign.Count == 0
            ? null
            : Failures.NotExecuted(ErrorCode.Refused, $"the node's token does not allow it to host these kinds: {string.Join(", ", foreign)}");
    }

    static Failure Invalid(string problem) => Failures.NotExecuted(ErrorCode.InvalidArgument, $"invalid application node: {problem}");

    static string? CheckNames(AttachApplication attach)
    {
        if (attach.Name.Length == 0) return "name is empty";
        if (attach.Roles.Count > ApplicationLimits.Roles) return $"it has {attach.Roles.Count} roles; the limit is {ApplicationLimits.Roles}";
        return CheckName("name", attach.Name)
            ?? CheckName("zone", attach.Zone)
            ?? CheckName("the application's name", attach.Manifest.Name)
            ?? CheckName("the application's version", attach.Manifest.Version)
            ?? FirstOf(attach.Roles, role => CheckName("a role", role));
    }

    static string? CheckName(string field, string name) =>
        name.Length > ApplicationLimits.NameLength ? $"{field} has {name.Length} characters; the limit is {ApplicationLimits.NameLength}"
        : name.Any(char.IsControl) ? $"{field} has a control character"
        : null;

    static string? CheckKinds(ApplicationManifest manifest)
    {
        if (manifest.CalculateSize() is > ApplicationLimits.ManifestBytes and var bytes)
            return $"the description of its kinds has {bytes} bytes; the limit is {ApplicationLimits.ManifestBytes}";
        if (FirstOf(manifest.Kinds, kind => GrainAddress.CheckKind(kind.Name)) is { } misnamed) return misnamed;
        if (manifest.Kinds.CountBy(kind => kind.Name).FirstOrDefault(name => name.Value > 1).Key is { } twice) return $"kind '{twice}' occurs twice";
        return FirstOf(manifest.Kinds, kind => CheckKind(kind) is { } problem ? $"kind '{kind.Name}': {problem}" : null);
    }

    static string? CheckKind(KindManifest kind)
    {
        if (WellKnownNames.Reserved.Contains(kind.Name)) return "the name is reserved";
        if (kind.Workers > int.MaxValue || kind.MaxCalls > int.MaxValue) return $"workers and max_calls must be at most {int.MaxValue}";

        // The highest value is an infinite time span.
        if ((kind.IdleMs > MaxDurationMs && kind.IdleMs != ulong.MaxValue) || kind.TimeToLiveMs > MaxDurationMs)
            return $"idle_ms and time_to_live_ms must be at most {MaxDurationMs}";
        if (kind.Methods.Any(method => method.TimeoutMs > MaxTimerMs)) return $"timeout_ms must be at most {MaxTimerMs}";
        return FirstOf(kind.FormerKinds, GrainAddress.CheckKind) ?? FirstOf(kind.Indexes, index => CheckIndex(kind.Name, index));
    }

    static string? CheckIndex(string kind, GrainIndexDefinition index) =>
        index.Kind != kind ? "an index names another kind"
        : index.Columns.Count == 0 || !index.Columns.All(column => Enum.IsDefined(column.Type)) ? "an index has no columns, or one of an unknown type"
        : CheckName("the name of an index", index.Name[..Math.Min(index.Name.Length, ApplicationLimits.NameLength)]);

    /// <summary>The rows of an index are stored under its ID, so a kind must not use the ID of another.</summary>
    static string? CheckIndexIds(ApplicationManifest manifest, IEnumerable<Build> others)
    {
        var kinds = others.Select(build => build.Manifest).Append(manifest).SelectMany(IndexesOf).ToLookup(index => index.Id, index => index.Kind);
        var taken = IndexesOf(manifest).FirstOrDefault(index => kinds[index.Id].Any(kind => kind != index.Kind));
        return taken is null ? null : $"an index of kind '{taken.Kind}' has the ID of an index of another kind";

        static IEnumerable<GrainIndexDefinition> IndexesOf(ApplicationManifest manifest) => manifest.Kinds.SelectMany(kind => kind.Indexes);
    }

    static string? FirstOf<T>(IEnumerable<T> items, Func<T, string?> check) => items.Select(check).FirstOrDefault(problem => problem is not null);
}
