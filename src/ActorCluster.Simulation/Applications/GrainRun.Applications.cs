using ActorCluster.Calls;
using ActorCluster.Grains;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Raft;
using ActorCluster.Simulation.Applications;
using ActorCluster.Tables.Typed;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>Starts and deploys the application nodes of a run.</summary>
sealed partial class GrainRun
{
    int _applications;

    public SimApplications Applications { get; }

    bool HasApplications => _options.ApplicationNodes > 0;

    async Task DeployApplicationAsync(int slot, Func<TimeProvider, TableClient, GrainKinds> kinds)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(1), Time);
        _versions.Set(slot, kinds);
        Applications.Kill(slot);
        Applications.Start(slot);
    }

    /// <summary>A cluster knows no kind of an application before its first node has attached.</summary>
    async Task AttachFirstAsync()
    {
        Applications.Heal();
        while (_running.Values.Any(node => node.RecordedBuilds == 0)) await Task.Delay(TimeSpan.FromMilliseconds(10), Time);
    }

    GrainNode StartApplication(int slot, SimApplication process)
    {
        var random = World.RandomFor($"application{++_applications}");
        var secret = ByteString.CopyFrom([.. Enumerable.Range(0, ApplicationAddress.SecretBytes).Select(_ => (byte)random.Next(256))]);
        var uid = ApplicationAddress.UidOf(secret.Span);
        var clockError = _options.ClockFaults ? TimeSpan.FromDays(random.Next(731) - 365) : TimeSpan.Zero;
        var time = new SimTime(SimTime.Epoch, () => World.NowMicros, Within) { WallError = () => clockError };
        var node = new GrainNode(
            uid, _versions[slot](time, new TableClient(_ => ValueTask.FromResult(process.Node.Tables), time)), _options.Grains,
            MembershipSnapshot.Empty(uid), time, random, action => Within(0, action), Waits,
            (to, question, timeout, ct) => Ask(process.Endpoint, ApplicationAddress.Of(uid), Within, to, question, timeout, time, ct),
            new CallOptions(),
            _options.Memory(),
            role: new NodeRole.Application($"application-{_applications}", secret, [AddressOf(slot % Options.Nodes), AddressOf(0)])
            {
                WhyUnready = () => process.WhyUnready,
                ScheduleCode = code => Within(process.LagMicros, () => process.Thread.Run(code)),
                IsBehind = () => process.LagMicros + process.Thread.WaitMicros >= 500_000,
                PausedMs = () => process.PausedMicros / 1000,
            });
        node.Peers = _running.Values;
        node.Reaches = peer => Nodes.First(other => Running(other) == peer) is { IsPaused: false, Index: var index }
            && !Network.IsCut(process.Endpoint, index) && !Network.IsCut(index, process.Endpoint) && !random.Chance(Network.Faults.Loss);
        return node;

        void Within(long delay, Action action)
        {
            if (process.IsUp && IsOnThread()) process.After(delay, action);
        }
    }
}
