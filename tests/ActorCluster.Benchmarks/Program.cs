using System.CommandLine;
using System.Globalization;
using ActorCluster.Benchmarks;
using ActorCluster.Benchmarks.Availability;
using ActorCluster.Benchmarks.Backups;
using ActorCluster.Benchmarks.Customers;
using ActorCluster.Benchmarks.Dashboards;
using ActorCluster.Benchmarks.Doors;
using ActorCluster.Benchmarks.Etcd;
using ActorCluster.Benchmarks.Failover;
using ActorCluster.Benchmarks.Features;
using ActorCluster.Benchmarks.Groups;
using ActorCluster.Benchmarks.Growth;
using ActorCluster.Benchmarks.Indexes;
using ActorCluster.Benchmarks.Limits;
using ActorCluster.Benchmarks.Load;
using ActorCluster.Benchmarks.Mirrors;
using ActorCluster.Benchmarks.PlainActors;
using ActorCluster.Benchmarks.Queries;
using ActorCluster.Benchmarks.Reentrancy;
using ActorCluster.Benchmarks.Remote;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Scale;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Benchmarks.SteadyState;
using ActorCluster.Benchmarks.StoredItems;
using ActorCluster.Benchmarks.Tables;
using ActorCluster.Benchmarks.Topics;
using ActorCluster.Benchmarks.Transactions;
using ActorCluster.Benchmarks.Transfer;
using ActorCluster.Benchmarks.VirtualActors;
using ActorCluster.Benchmarks.VirtualActors.Orleans;
using ActorCluster.Benchmarks.Workflows;

var place = BenchmarkPlace.Find();

var seconds = new Option<double>("--seconds") { Description = "seconds per measurement", DefaultValueFactory = _ => 5 };
var warmUp = new Option<double>("--warm-up") { Description = "seconds of warm-up before each measurement", DefaultValueFactory = _ => 2 };
var breakIn = BreakIn.Option();
var rounds = new Option<int>("--rounds") { Description = "fail-over rounds per system", DefaultValueFactory = _ => 10 };
var connections = new Option<string>("--connections") { Description = "numbers of concurrent connections", DefaultValueFactory = _ => "1,64,256" };
var partitions = new Option<int>("--partitions") { Description = "partitions of ActorCluster", DefaultValueFactory = _ => 16 };
var keys = new Option<int>("--keys") { Description = "different keys", DefaultValueFactory = _ => 10_000 };
var systems = new Option<string>("--systems")
{
    Description = "actorcluster, etcd, both, or none for the machine's limits only",
    DefaultValueFactory = _ => "actorcluster,etcd",
};
var quick = new Option<bool>("--quick") { Description = "a quick run: 2 seconds per measurement, 64 connections, 3 rounds" };
var shared = new SharedOptions();
var command = new RootCommand(
    "Measures three local ActorCluster nodes and, where it is installed, three local etcd processes, under the same load by the same client.")
{
    seconds, warmUp, breakIn, rounds, connections, partitions, keys, systems, quick,
};
shared.AddTo(command);
command.Add(FailoverCommand.Make(place));
command.Add(AvailabilityCommand.Make(place));
command.Add(GroupsCommand.Make(place));
command.Add(GroupsCommand.MakeServer());
command.Add(GrainsCommand.Make(place));
command.Add(ShapesCommand.Make(place));
command.Add(CustomersCommand.Make(place));
command.Add(PlainActorsCommand.Make(place));
command.Add(ProtoClusterPeer.Make());
command.Add(FeaturesCommand.Make(place));
command.Add(RedisHubs.Make());
command.Add(TransactionsCommand.Make(place));
command.Add(ReentrancyCommand.Make(place));
command.Add(TopicsCommand.Make(place));
command.Add(BacklogCommand.Make(place));
command.Add(RemoteCommand.Make(place));
command.Add(WorkflowsCommand.Make(place));
command.Add(WorkflowScaleCommand.Make(place));
command.Add(GrainHost.Make());
command.Add(IndexWritesCommand.Make(place));
command.Add(ScaleCommand.Make(place));
command.Add(GrowthCommand.Make(place));
command.Add(CollectionCommand.Make(place));
command.Add(EtcdCommand.Make(place));
command.Add(QueryCommand.Make(place));
command.Add(ItemsCommand.Make(place));
command.Add(ItemsCommand.MakeProcess());
command.Add(SteadyCommand.Make(place));
command.Add(IdleGrainsCommand.Make(place));
command.Add(TablesCommand.Make(place));
command.Add(TransferCommand.Make(place));
command.Add(BackupCommand.Make(place));
command.Add(MirrorCommand.Make(place));
command.Add(DashboardCommand.Make(place));
command.Add(StatisticsCommand.Make(place));
command.Add(DoorsCommand.Make(place));
command.Add(ActorCluster.Benchmarks.TestNodes.TestNodesCommand.Make(place));
command.Add(SimulatedNode.Make());
command.Add(OrleansSilo.Make());

var port = new Argument<int>("port");
var empty = new Command(EmptyEndpoint.Verb) { port };
empty.Hidden = true;
empty.SetAction(async (parsed, ct) =>
{
    await EmptyEndpoint.ServeAsync(parsed.GetValue(port), ct);
    return 0;
});
command.Add(empty);

command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
{
    var isQuick = parsed.GetValue(quick);
    var settings = new BenchmarkSettings(
        isQuick ? [64] : [.. parsed.GetValue(connections)!.Split(',').Select(c => int.Parse(c, CultureInfo.InvariantCulture))],
        TimeSpan.FromSeconds(isQuick ? 2 : parsed.GetValue(seconds)),
        TimeSpan.FromSeconds(isQuick ? 1 : parsed.GetValue(warmUp)),
        TimeSpan.FromSeconds(isQuick ? 4 : parsed.GetValue(breakIn)),
        isQuick ? 3 : parsed.GetValue(rounds),
        parsed.GetValue(partitions),
        parsed.GetValue(keys),
        parsed.GetValue(systems)!.Split(','),
        directory);
    return [ClusterReport.Of(await new BenchmarkRun(settings, place.Root, place.NodeDll, progress).ExecuteAsync(ct))];
}, ct));
return await command.Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromSeconds(30) });
