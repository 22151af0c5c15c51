using ActorCluster.Serialization;

namespace ActorCluster.Grains.Tests;

public sealed record DiaryEntry(string Text);

public sealed class DiaryState
{
    public List<DiaryEntry> Entries { get; } = [];
}

public interface IDiary : IGrain
{
    Task Add(string text);

    /// <summary>Returns the number of objects whose JSON the writer of the reply can copy.</summary>
    [ReadOnly]
    Task<IEnumerable<int>> CountWritten();
}

public sealed class DiaryGrain : Grain<DiaryState>, IDiary
{
    public Task Add(string text)
    {
        State.Entries.Add(new DiaryEntry(text));
        return Task.CompletedTask;
    }

    public Task<IEnumerable<int>> CountWritten() => Task.FromResult(State.Entries.Take(1).Select(_ => WrittenObjects.Current?.Entries.Length ?? 0));
}

public sealed class WrittenJsonTests
{
    [Fact]
    public async Task The_writer_of_a_reply_gets_the_json_that_the_last_change_has_written()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1, partitions: 1, kinds: () => new GrainKinds().Add<DiaryGrain>("diary"));
        var diary = cluster.Nodes[0].Runtime.Grains.Diary("a");

        // A node keeps the objects of a state from 1 KiB on.
        for (var i = 0; i < 3; i++) await diary.Add(new string('x', 1024));

        Assert.Equal([3], await diary.CountWritten());
    }
}
