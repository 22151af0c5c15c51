using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Benchmarks.VirtualActors;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Benchmarks.PlainActors;

/// <summary>The <c>plain-actors</c> command.</summary>
static class PlainActorsCommand
{
    const string Peer = "Proto.Cluster";
    const int Actors = 1000;

    public static Command Make(BenchmarkPlace place)
    {
        var callers = new Option<int>("--callers") { Description = "concurrent callers", DefaultValueFactory = _ => 64 };
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("plain-actors", "Compares calls and activations of plain virtual actors with Proto.Cluster.")
        {
            callers.InRange(1, 1024),
        };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var (conditions, schedule, count) = (Conditions.Of(place.Root), timing.Read(parsed), parsed.GetValue(callers));
            await using var nodes = new ActorClusterShapes(Path.Combine(directory, "actorcluster"), host: new() { HasPlainActors = true });
            await nodes.StartAsync(ct);
            progress($"{nodes.Name}: {nodes.Processes}");
            using var members = new PeerServers(Path.Combine(directory, "proto"));
            var client = await ProtoClusterPeer.StartAsync(members, ct);
            progress($"{Peer}: {members.Processes}");
            var rows = await AlternatingRuns.MeasureAsync(
                [
                    (new CallMeter(nodes.Name, nodes.UsageAsync, schedule, progress), Loads(nodes.Client.Cluster, count)),
                    (new CallMeter(Peer, members.UsageAsync, schedule, progress), Loads(client, count)),
                ],
                schedule.Runs,
                ct);
            string[] preface =
            [
                .. ComparisonTables.Preface(conditions.Text, schedule),
                $"{count} callers. A call goes to one of {Actors} active actors. An activation starts a new actor, which replies and stops.",
            ];
            return [ComparisonTables.Throughput(rows, nodes.Name, Peer) with { Preface = preface }, ComparisonTables.Costs(rows)];
        }, ct));
        return command;
    }

    static CallLoad[] Loads(Cluster cluster, int callers)
    {
        var lasting = Enumerable.Range(0, Actors).Select(i => ClusterIdentity.Create(GrainLoad.Identity(i), SuccessorActor.Lasting)).ToArray();
        var activations = 0;
        return [new("call", callers, call => CallAsync(lasting[call % Actors], call)), new("activation", callers, ActivateAsync)];

        async Task ActivateAsync(long call)
        {
            var identity = ClusterIdentity.Create(GrainLoad.Identity(Interlocked.Increment(ref activations)), SuccessorActor.SingleUse);
            await CallAsync(identity, call);
            cluster.PidCache.TryRemove(identity);
        }

        async Task CallAsync(ClusterIdentity identity, long number)
        {
            var reply = await cluster.RequestAsync<Int64Value>(identity, new Int64Value { Value = number }, CancellationTokens.FromSeconds(30));
            if (reply?.Value != number + 1) throw new InvalidOperationException($"The actor {identity} replied '{reply}'; expected {number + 1}.");
        }
    }
}
