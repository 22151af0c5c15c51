using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>Keeps the coordinator's list of builds in line with the application nodes that this storage node sees.</summary>
sealed class RecordedBuilds(NodeContext node, KindHosts hosts, IBuildRegistry registry)
{
    readonly BuildRetirement _retirement = new();
    Task _change = Task.CompletedTask;

    public bool HasCandidatesToRetire => BuildRetirement.Candidates(hosts.Catalog).Any();

    /// <summary>Returns null once the coordinator has committed a build, and otherwise the reason. Any thread may call it.</summary>
    public Task<Failure?> RecordAsync(Build build) => IsRecorded(build)
        ? Task.FromResult<Failure?>(null)
        : ChangeAsync(new ChangeBuilds { Add = new ApplicationBuild { Id = build.Id, Manifest = build.Manifest.ToByteString() } });

    /// <summary>Removes the builds of an application that has no application nodes. Any thread may call it.</summary>
    public async Task<(int Builds, Failure? Failure)> RemoveAsync(string application)
    {
        var known = hosts.Catalog.Applications;
        var builds = known.Builds.Where(build => build.Manifest.Name == application).ToList();
        var name = $"the application '{Printable.Of(application)}'";
        if (builds.Count == 0) return (0, Failures.NotExecuted(ErrorCode.NotFound, $"{name} has no builds of application nodes"));
        if (builds.Exists(known.IsAttached)) return (0, Failures.NotExecuted(ErrorCode.Conflict, $"{name} has application nodes; stop them first"));
        return (builds.Count, await ChangeAsync(new ChangeBuilds { Remove = { builds.Select(build => build.Id) } }).ConfigureAwait(false));
    }

    /// <summary>Starts at most one change. A later tick retries one that has failed. Calls must not overlap.</summary>
    public void Tick()
    {
        var catalog = hosts.Catalog;
        var retired = _retirement.Tick(catalog);
        if (!_change.IsCompleted) return;

        // The coordinator's leader retires a build whose nodes only it cannot see.
        if (catalog.Applications.Attached.FirstOrDefault(build => !IsRecorded(build)) is { } missing) _change = RecordAsync(missing);
        else if (retired.Count > 0 && registry.IsLeader) _change = ChangeAsync(new ChangeBuilds { Remove = { retired } });
    }

    bool IsRecorded(Build build) => hosts.Catalog.Applications.Recorded.Any(recorded => recorded.Id == build.Id);

    Task<Failure?> ChangeAsync(ChangeBuilds change) => registry.ChangeAsync(change, node.Deadlines.After(ApplicationLimits.AttachTimeout / 2));
}
