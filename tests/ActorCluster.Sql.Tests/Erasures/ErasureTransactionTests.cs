using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Sql.Tests.Fixture;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>A transaction that began before an erasure does not create the erased grain again.</summary>
public sealed class ErasureTransactionTests
{
    const string Ann = "ann", Bob = "bob";

    [Theory]
    [InlineData(false, Ann, Bob)]
    [InlineData(false, Bob, Ann)]
    [InlineData(true, Ann, Bob)]
    [InlineData(true, Bob, Ann)]
    public async Task A_transaction_between_two_calls_fails_and_a_later_one_succeeds(bool isMethod, string first, string second)
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectAsync();
        await client.Payer(Ann).Write("earlier");
        var pause = new Pause();
        Task RunAsync() => isMethod ? client.Payer(first).WriteBoth(second, pause.Id) : WriteBothAsync(client, first, second, pause);
        var transaction = RunAsync();
        await pause.Reached.Task.WaitAsync(Soon);

        await EraseAsync(client);
        pause.Resumed.SetResult();

        var failed = await Assert.ThrowsAnyAsync<RequestFailedException>(() => transaction);
        Assert.Contains("was erased", failed.Message, StringComparison.Ordinal);
        if (!isMethod || first == Ann) Assert.Equal(ErrorCode.Refused, failed.Error);
        await ExpectNoGrainAsync(client);
        Assert.Equal("", await client.Payer(Bob).Read());
        await RunAsync();
        Assert.Equal("text", await client.Payer(Ann).Read());
    }

    [Fact]
    public async Task Only_the_erased_grain_is_protected_and_a_split_a_merge_and_a_restart_do_not_end_that()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectAsync();
        var pause = new Pause();
        var transaction = WriteBothAsync(client, Bob, Ann, pause);
        var unrelated = client.RunTransactionAsync(async () =>
        {
            await pause.Resumed.Task;
            await client.GetGrain<IPayer>(Ann, "payee").Write("text");
            await client.Payer("carl").Write("text");
        });
        await pause.Reached.Task.WaitAsync(Soon);

        await EraseAsync(client);
        await Commands.SucceedsAsync("--seeds", cluster.Addresses[0], "partitions", "split", "0");
        await UntilAsync(() => Commands.RunAsync(["--seeds", cluster.Addresses[0], "partitions", "merge", "0"]), result => result.Code == 0);
        await UntilAsync(() => cluster.Nodes[0].Keyspace.Replicas.ToList() is [{ CleanVersion: > 0 }]);
        await cluster.RestartAsync(0);
        pause.Resumed.SetResult();

        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => transaction)).Error);
        await unrelated;
        await ExpectNoGrainAsync(client);
    }

    static Task WriteBothAsync(ActorClusterClient client, string first, string second, Pause pause) => client.RunTransactionAsync(async () =>
    {
        await client.Payer(first).Write("text");
        await pause.WaitAsync();
        await client.Payer(second).Write("text");
    });

    static Task EraseAsync(ActorClusterClient client) => client.Repair.EraseAsync(new() { Identity = Ann, Kinds = { "payer" } }, Soon);

    static async Task ExpectNoGrainAsync(ActorClusterClient client) =>
        Assert.True(await client.Repair.InspectAsync("payer", Ann, Soon) is { Version: 0, ActiveOn: "" });

    static Task<InProcessCluster> StartAsync() => new ClusterBuilder().Partitions(1).Kinds(AddKinds).StartAsync();

    static void AddKinds(GrainKinds kinds) => kinds.Add<PayerGrain>("payer").Add<PayerGrain>("payee");
}

/// <summary>A point at which all attempts of a transaction wait for the test.</summary>
sealed class Pause
{
    public Pause() => All[Id] = this;

    public static ConcurrentDictionary<Guid, Pause> All { get; } = new();

    public Guid Id { get; } = Guid.NewGuid();

    public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Resumed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task WaitAsync()
    {
        Reached.TrySetResult();
        return Resumed.Task;
    }
}

public interface IPayer : IGrain
{
    Task Write(string text);

    [Transaction]
    Task WriteBoth(string other, Guid pause);

    [ReadOnly]
    Task<string> Read();
}

public sealed class PayerGrain : Grain<PersonState>, IPayer
{
    public Task Write(string text) => Task.FromResult(State.Note = text);

    public async Task WriteBoth(string other, Guid pause)
    {
        State.Note = "text";
        await Pause.All[pause].WaitAsync();
        await Grains.Payer(other).Write("text");
    }

    public Task<string> Read() => Task.FromResult(State.Note);
}
