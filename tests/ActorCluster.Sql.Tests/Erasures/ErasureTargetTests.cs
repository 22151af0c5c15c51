using System.Threading.Channels;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>An erasure gives no receipt while the intended grain keeps its data, or is about to store more.</summary>
public sealed class ErasureTargetTests
{
    static readonly Guid Key = Guid.Parse("3f2504e0-4f89-41d3-9a0c-0305e82c3301");

    [Fact]
    public async Task Another_spelling_of_a_key_is_rejected_with_the_right_one()
    {
        await using var cluster = await InProcessCluster.StartAsync(1, AddKinds, configure: options => options.Partitions = 2);
        await using var client = await ActorClusterClient.ConnectAsync(cluster.Addresses, new() { RequestTimeout = WaitTimeout });
        await client.GetGrain<IPatron>(Key, "patron").Write("text");
        await client.Person($"{Key}").Write("text");
        await client.PublishAsync(PersonGrain.Purchases, Key, new Purchase("text"), Soon);
        (ErasureRequest Request, string Intended)[] mistakes =
        [
            (new() { Identity = $"{Key}", Kinds = { "person", "patron" } }, $"{Key:N}"),
            (new() { Identity = $"{Key:N}".ToUpperInvariant(), Kinds = { "patron" }, DryRun = true }, $"{Key:N}"),
            (new() { Identity = $"{Key}", Kinds = { "person" }, Topics = { "purchases" } }, $"{Key:N}"),
            (new() { Identity = "042", Kinds = { "tenant" } }, "42"),
        ];
        foreach (var (request, intended) in mistakes)
        {
            var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => client.Repair.EraseAsync(request, Soon));
            Assert.Contains($"'{intended}'", rejected.Message, StringComparison.Ordinal);
        }

        var receipt = await client.Repair.EraseAsync(new() { Identity = $"{Key:N}", Kinds = { "patron" }, Topics = { "purchases" } }, Soon);
        Assert.Equal(("patron", 1u), (Assert.Single(receipt.Kinds), receipt.Events));

        // A kind with string keys can be meant by any spelling, also if it has no such grain.
        var byText = new ErasureRequest { Identity = $"{Key}", Kinds = { "person" }, Topics = { "purchases" } };
        Assert.Equal(["person"], (await client.Repair.EraseAsync(byText, Soon)).Kinds);
        Assert.Empty((await client.Repair.EraseAsync(byText, Soon)).Kinds);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_running_call_fails_instead_of_creating_the_grain_again(bool isOnApplicationNode)
    {
        await using var storage = await InProcessCluster.StartAsync(
            1, isOnApplicationNode ? null : AddKinds, configure: options => options.Partitions = 2);
        var kinds = new GrainKinds();
        AddKinds(kinds);
        var options = new ActorClusterOptions { Storage = false, Name = "a1", Seeds = [storage.Addresses[0]], RequestTimeout = WaitTimeout };
        await using var application = isOnApplicationNode ? new ClusterNode(options, new ClusterNodeSetup { Kinds = kinds }) : null;
        if (application is not null)
        {
            await application.StartAsync();
            await application.Joined.WaitAsync(WaitTimeout);
        }

        await using var client = await ActorClusterClient.ConnectAsync(storage.Addresses, new() { RequestTimeout = WaitTimeout });
        var patron = client.GetGrain<IPatron>(Key, "patron");
        await patron.Write("earlier");
        var call = patron.WriteSlowly("text");
        var handler = await PatronGrain.Started.Reader.ReadAsync(Soon);

        await client.Repair.EraseAsync(new() { Identity = $"{Key:N}", Kinds = { "patron" } }, Soon);

        var retry = PatronGrain.Started.Reader.WaitToReadAsync(Soon).AsTask();
        Assert.Same(call, await Task.WhenAny(call, retry));
        handler.SetResult();
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => call)).Error);
        Assert.Equal(0ul, (await client.Repair.InspectAsync("patron", $"{Key:N}", Soon)).Version);
    }

    static void AddKinds(GrainKinds kinds) => kinds.Add<PersonGrain>("person").Add<PatronGrain>("patron").Add<TenantGrain>("tenant");
}

public interface IPatron : IGrainWithGuidKey
{
    Task Write(string text);

    Task WriteSlowly(string text);
}

public sealed class PatronGrain : Grain<PersonState>, IPatron
{
    /// <summary>Gets the signals for which the slow handlers wait.</summary>
    public static Channel<TaskCompletionSource> Started { get; } = Channel.CreateUnbounded<TaskCompletionSource>();

    public Task Write(string text) => Task.FromResult(State.Note = text);

    public async Task WriteSlowly(string text)
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Started.Writer.TryWrite(release);
        await release.Task;
        State.Note = text;
    }
}

public interface ITenant : IGrainWithIntegerKey
{
    Task Write(string text);
}

public sealed class TenantGrain : Grain<PersonState>, ITenant
{
    public Task Write(string text) => Task.FromResult(State.Note = text);
}
