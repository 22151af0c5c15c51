using System.Text.Json.Nodes;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Typed;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Tests;

/// <summary>Data that is too large for a log, a link or a snapshot is rejected before it gets there.</summary>
public sealed class OversizeTests(OversizeTests.OneNode cluster) : IClassFixture<OversizeTests.OneNode>
{
    static readonly string Large = new('x', 390_000);

    public sealed class OneNode() : SharedCluster(new ClusterBuilder().InMemory().Partitions(1));

    sealed record Note(string Id, JsonNode? Content = null);

    TableCaller Caller => cluster.Node.Tables;

    Table<Note> Notes => cluster.Node.TableClient.Of("notes", new TableShape<Note>(note => note.Id));

    [Fact]
    public async Task An_object_nested_too_deeply_is_rejected_with_the_member_name()
    {
        foreach (var levels in new[] { 60, ItemRules.MaxDepth + 1 })
        {
            var item = await Assert.ThrowsAsync<ArgumentException>(() => Notes.PutAsync(new Note("a", Nested(levels))));
            Assert.StartsWith("Note.content has more than 31", item.Message, StringComparison.Ordinal);
            await Assert.ThrowsAsync<ArgumentException>(() => Notes["a"].DeleteAsync("content = :deep", new { deep = Nested(levels) }));
        }

        await Notes.PutAsync(new Note("a", Nested(ItemRules.MaxDepth)));
        Assert.True(JsonNode.DeepEquals(Nested(ItemRules.MaxDepth), (await Notes["a"].GetAsync())!.Content));

        static JsonNode Nested(int levels) => JsonNode.Parse($"{new string('[', levels)}1{new string(']', levels)}")!;
    }

    [Fact]
    public async Task No_entry_is_logged_that_replicas_could_not_read()
    {
        var (value, condition) = (AttributeValues.Null(), Orders.Missing("customer"));
        for (var i = 0; i < 120; i++) (value, condition) = (AttributeValues.List([value]), new Condition { Not = condition });
        var deep = Orders.Order("ann", 1);
        deep.Set("deep", value);

        foreach (var write in new[] { Orders.Put(deep), Orders.Put(Orders.Order("ann", 1), condition) })
            await IsInvalidAsync(Caller.WriteAsync(Orders.Table(), [write], default));

        Assert.False((await Caller.WriteAsync(Orders.Table(), [Orders.Put(Orders.Order("ann", 1))], default)).Refused);
    }

    [Fact]
    public async Task An_expression_that_repeats_a_large_value_beyond_the_limit_is_rejected()
    {
        var often = string.Join(" OR ", Enumerable.Repeat("content = :large", 40));
        var values = new { large = Large };

        await Assert.ThrowsAsync<ExpressionException>(() => Notes.PutAsync(new Note("a"), often, values));
        await Assert.ThrowsAsync<ExpressionException>(() => Notes.ScanPartAsync(new TableReadOptions { Filter = often, Values = values }));
    }

    [Fact]
    public Task More_items_than_fit_in_one_entry_are_rejected() =>
        IsInvalidAsync(Notes.PutAllAsync([.. Enumerable.Range(0, 40).Select(i => new Note($"{i}", Large))]));

    [Fact]
    public async Task An_item_of_numbers_with_many_zeros_does_not_outgrow_what_is_stored()
    {
        await Notes.PutAsync(new Note("a", JsonNode.Parse($"[{string.Join(',', Enumerable.Repeat("1e125", 10_000))}]")));

        var refused = await Assert.ThrowsAsync<WriteRefusedException>(() => Notes["a"].UpdateAsync("SET content = list_append(content, content)"));

        Assert.Equal(WriteRefusal.Invalid, refused.Refusal);
    }

    [Fact]
    public async Task The_reply_to_the_largest_batch_fits_into_a_snapshot_with_its_session()
    {
        ItemWrite[] writes = [.. Enumerable.Range(0, 25).Select(number =>
        {
            var item = Orders.Order("ann", number);
            item.Set("text", AttributeValues.Text(Large));
            return new ItemWrite { Put = item, ReturnOld = true, ReturnNew = true };
        })];
        await Caller.WriteAsync(Orders.Table(), writes, default);

        var again = await Caller.WriteAsync(Orders.Table(), writes, default);

        Assert.InRange(again.CalculateSize(), 2 * Large.Length, PartitionSnapshots.MaxChunkBytes - SessionLimits.MaxReplyBytesPerSession);
        Assert.All(again.Items, item => Assert.True(item.Existed && item.NewSize > Large.Length));
    }

    static async Task IsInvalidAsync(Task request)
    {
        var failure = (await Assert.ThrowsAsync<TableCallException>(() => request)).Failure;
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.InvalidArgument), (failure.Outcome, failure.Code));
    }
}
