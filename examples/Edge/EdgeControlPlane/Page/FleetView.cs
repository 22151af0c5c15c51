using System.Runtime.CompilerServices;
using ActorCluster.Protocol;

namespace EdgeControlPlane;

/// <summary>Polls the fleet while the page is open. All viewers share one poll, which runs less often when it is slow.</summary>
public sealed class FleetView(ClusterNode node, IGrainCaller grains, TimeProvider time)
{
    const int MostFunctions = 100;
    const int MostDeployments = 50;

    /// <summary>The ratio of the pause to a poll's duration: a poll that takes 0.1 s runs every 2 s.</summary>
    const int Rest = 20;
    static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(0.5);

    readonly Lock _gate = new();
    Task<FleetPicture> _look = Task.FromResult(new FleetPicture());
    long _next;

    /// <summary>Yields a snapshot immediately and then periodically.</summary>
    public async IAsyncEnumerable<FleetPicture> FollowAsync([EnumeratorCancellation] CancellationToken ct)
    {
        while (!ct.IsCancellationRequested)
        {
            yield return await LookAsync().WaitAsync(ct);
            await Task.Delay(LookEvery, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    Task<FleetPicture> LookAsync()
    {
        lock (_gate)
        {
            if (!_look.IsCompleted || time.GetTimestamp() < _next) return _look;
            return _look = TakeAsync(_look.IsCompletedSuccessfully ? _look.Result : new FleetPicture());
        }
    }

    async Task<FleetPicture> TakeAsync(FleetPicture last)
    {
        var began = time.GetTimestamp();
        try
        {
            return new FleetPicture
            {
                SeenBy = node.Name,
                Revision = await grains.TheFleet().Revision(),
                Regions = RegionPicture.Of(await grains.AllNodes().ToListAsync()),
                Deployments = await DeploymentsAsync(),
                ControlPlane = Members(),
            };
        }
        catch (RequestFailedException e)
        {
            return last with { ControlPlane = Members(), Problem = e.Message };
        }
        finally
        {
            var took = time.GetElapsedTime(began) * Rest;
            _next = time.GetTimestamp() + (long)((took > LookEvery ? took : LookEvery).TotalSeconds * time.TimestampFrequency);
        }
    }

    async Task<IReadOnlyList<Deployment>> DeploymentsAsync()
    {
        var functions = await grains.Query<FunctionRecord>("function").Take(MostFunctions).ToListAsync();
        return [.. functions.SelectMany(f => f.State.Rollouts.All).OrderByDescending(d => d.CreatedAt).Take(MostDeployments)];
    }

    IReadOnlyList<MemberPicture> Members()
    {
        var members = node.Members().Members_.OrderBy(m => m.Name, StringComparer.Ordinal);
        return [.. members.Select(m => new MemberPicture(m.Name, m.State.ToString(), m.Leads, m.Evidence))];
    }
}
