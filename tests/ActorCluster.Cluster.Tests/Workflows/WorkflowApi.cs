using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cluster.Tests.Workflows;

/// <summary>One node with a workflow, a small partition, and a token for each role.</summary>
public class WorkflowApi(Action<GrainKinds>? moreKinds = null, params Func<Workflow>[] workflows) : SharedCluster(
    new ClusterBuilder().InMemory().Partitions(1).RequestTimeout(WaitTimeout).Http().Tokens()
        .Options(options => options.Keyspace = options.Keyspace with { MaxPartitionBytes = PartitionBytes })
        .Kinds((kinds => kinds.AddWorkflows([() => new Nesting(), .. workflows])) + moreKinds))
{
    public const int PartitionBytes = 400_000;

    /// <summary>Gets the node's own caller, which does not retry a call that is rejected as <c>Overloaded</c>.</summary>
    public IGrainCaller Grains => HostOf(Node).Services.GetRequiredService<IGrainCaller>();

    public static Task<WorkflowApi> StartAsync(Action<GrainKinds>? kinds = null) => StartAsync(new WorkflowApi(kinds));

    public Task<ActorClusterClient> ConnectAsync(AccessRole role) => ConnectAsync(NameOf(role));

    public Task<(int Status, string Body)> CallAsync(AccessRole role, string line, string? body = null, params string[] headers) =>
        Http(token: NameOf(role)).CallAsync(line, body, headers);

    protected override async Task PrepareAsync()
    {
        await CreateTokenAsync("writer", AccessRole.Writer);
        await CreateTokenAsync("reader", AccessRole.Reader);
    }

    static string NameOf(AccessRole role) => role.ToString().ToLowerInvariant();
}

/// <summary>Starts a chain of as many children as its input says. The last one waits for a day.</summary>
[Workflow("nesting")]
public sealed class Nesting : Workflow<int, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, int input)
    {
        if (input > 0) return await flow.Child<Nesting>().RunAsync(input - 1);
        await flow.Delay(TimeSpan.FromDays(1));
        return 0;
    }
}
