using ActorCluster.Protocol;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Typed;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>The calls behind every endpoint count their replies and their writes against the node's own budget.</summary>
public sealed class NodeMemoryTests
{
    sealed record Note(string Id, string Text);

    [Fact]
    public async Task Large_replies_and_writes_are_rejected_and_reads_of_several_partitions_wait()
    {
        await using var cluster = await new ClusterBuilder().InMemory().Partitions(2).RequestTimeout(TimeSpan.FromSeconds(60)).StartAsync();
        var (memory, notes) = (cluster.Nodes[0].Memory, cluster.Nodes[0].TableClient.Of("notes", new TableShape<Note>(note => note.Id)));
        var large = new Note("large", new string('x', 100_000));
        await notes.PutAllAsync([large, new Note("small", "x")]);

        Assert.True(memory.Responses.TryTake(memory.Responses.Limit) && memory.Questions.TryTake(memory.Questions.Limit));
        await AssertOverloadedAsync(notes["large"].GetAsync());
        await AssertOverloadedAsync(notes.PutAsync(large));
        await notes.PutAsync((await notes["small"].GetAsync())!);
        memory.Responses.Give(memory.Responses.Limit);

        Assert.True(memory.Reads.TryTake(memory.Reads.Limit));
        using var cancel = new CancellationTokenSource();
        var canceled = notes.ScanPartAsync(new TableReadOptions(), ct: cancel.Token);
        var waiting = notes.GetAllAsync([notes["large"], notes["small"]]);
        Assert.Equal(large, await notes["large"].GetAsync());
        await cancel.CancelAsync();
        await AssertOverloadedAsync(canceled);
        Assert.False(waiting.IsCompleted);
        memory.Reads.Give(memory.Reads.Limit);
        Assert.Equal(large, (await waiting)[0]);
        Assert.Equal(0, memory.Reads.Used + memory.Responses.Used);

        static async Task AssertOverloadedAsync(Task call) =>
            Assert.Equal(ErrorCode.Overloaded, (await Assert.ThrowsAsync<TableCallException>(() => call)).Failure.Code);
    }
}
