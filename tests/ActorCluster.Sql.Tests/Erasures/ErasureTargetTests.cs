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
        await using var cluster = await new ClusterBuilder().Partitions(2).Kinds(AddKinds).StartAsync();
        await using var client = await cluster.ConnectAsync();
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
        foreach (var (request, intended) in mistakes) await ExpectRejectionAsync(client, request, intended);

        var receipt = await client.Repair.EraseAsync(new() { Identity = $"{Key:N}", Kinds = { "patron" }, Topics = { "purchases" } }, Soon);
        Assert.Equal(("patron", 1u), (Assert.Single(receipt.Kinds), receipt.Events));

        // A kind with string keys can be meant by any spelling, also if it has no such grain.
        var byText = new ErasureRequest { Identity = $"{Key}", Kinds = { "person" }, Topics = { "purchases" } };
        Assert.Equal(["person"], (await client.Repair.EraseAsync(byText, Soon)).Kinds);
        Assert.Empty((await client.Repair.EraseAsync(byText, Soon)).Kinds);
    }

    [Fact]
    public async Task Another_spelling_of_an_integer_key_of_a_topic_is_rejected_unless_it_has_data_of_its_own()
    {
        await using var cluster = await new ClusterBuilder().Partitions(2).Kinds(AddKinds).StartAsync();
        await using var client = await cluster.ConnectAsync();
        var orders = new KeyedTopic("orders") { Shards = 2 };
        foreach (var key in new[] { "17", "17+eu", "0017" }) await client.PublishAsync(orders, key, new Purchase("text"), Soon);
        await client.Person("00017").Write("text");
        await client.Repair.EraseAsync(new() { Identity = "017", Kinds = { "person" } }, Soon);

        await ExpectRejectionAsync(client, new() { Identity = "017", Topics = { "orders" } }, "17");
        await ExpectRejectionAsync(client, new() { Identity = "017", Kinds = { "person" }, Topics = { "orders" }, DryRun = true }, "17");
        await ExpectRejectionAsync(client, new() { Identity = "017+eu", Topics = { "orders" } }, "17+eu");

        // Such a string can be the key of another customer, whose erasure can be run again.
        foreach (var found in new[] { 1, 0 })
        {
            Assert.Equal(found, (int)(await client.Repair.EraseAsync(new() { Identity = "0017", Topics = { "orders" } }, Soon)).Events);
            var receipt = await client.Repair.EraseAsync(new() { Identity = "00017", Kinds = { "person" }, Topics = { "orders" } }, Soon);
            Assert.Equal(found, receipt.Kinds.Count);
        }

        Assert.Equal(1u, (await client.Repair.EraseAsync(new() { Identity = "17", Topics = { "orders" } }, Soon)).Events);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_the_code_of_a_kind_a_doubtful_spelling_needs_a_grain_or_an_earlier_erasure(bool isRemoved)
    {
        await using var cluster = await new ClusterBuilder().Partitions(2).Kinds(isRemoved ? AddKinds : null).StartAsync();
        await using var client = await cluster.ConnectAsync();
        await using (isRemoved ? null : await AttachAsync(cluster))
        {
            await client.GetGrain<IPatron>(Key, "patron").Write("text");
            await client.Person($"{Key}").Write("text");
        }

        if (isRemoved)
        {
            await cluster.RestartAsync(0, node => node.Kinds(_ => { }));
        }

        await ExpectRejectionAsync(client, new() { Identity = $"{Key}", Kinds = { "person", "patron" } }, isRemoved ? "patron" : $"{Key:N}");
        foreach (var found in new[] { 1, 0 })
        {
            Assert.Equal(found, (await client.Repair.EraseAsync(new() { Identity = $"{Key}", Kinds = { "person" } }, Soon)).Kinds.Count);
            Assert.Equal(found, (await client.Repair.EraseAsync(new() { Identity = $"{Key:N}", Kinds = { "patron" } }, Soon)).Kinds.Count);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_running_call_fails_instead_of_creating_the_grain_again(bool isOnApplicationNode)
    {
        await using var storage = await new ClusterBuilder().Partitions(2).Kinds(isOnApplicationNode ? null : AddKinds).StartAsync();
        await using var application = isOnApplicationNode ? await AttachAsync(storage) : null;
        await using var client = await storage.ConnectAsync();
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

    static async Task ExpectRejectionAsync(ActorClusterClient client, ErasureRequest request, string quoted)
    {
        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => client.Repair.EraseAsync(request, Soon));
        Assert.Contains($"'{quoted}'", rejected.Message, StringComparison.Ordinal);
    }

    static Task<ClusterNode> AttachAsync(InProcessCluster storage) =>
        storage.AddApplicationNodeAsync(node => node.Kinds(AddKinds).RequestTimeout(WaitTimeout).DefaultShutdown().Options(o => o.Name = "a1"));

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
