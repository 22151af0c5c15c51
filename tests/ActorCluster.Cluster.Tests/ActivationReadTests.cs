using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests;

public interface IStoredNote : IGrain
{
    Task Write(string text);

    Task<string> Read();
}

public sealed class StoredNoteState
{
    public string Text { get; set; } = "";
}

public sealed class StoredNoteGrain : Grain<StoredNoteState>, IStoredNote
{
    public Task Write(string text)
    {
        State.Text = text;
        return Task.CompletedTask;
    }

    public Task<string> Read() => Task.FromResult(State.Text);
}

public sealed class ActivationReadTests
{
    const int Notes = 200;

    [Fact]
    public async Task A_read_that_activates_a_grain_fetches_its_row_from_the_files_once()
    {
        var engine = new EagerRowEngine();
        await using var cluster = await new ClusterBuilder().Kinds(AddKinds).Setup(setup => setup with { RowEngine = engine }).Options(Configure)
            .StartAsync();
        await using var client = await cluster.ConnectAsync();
        for (var i = 0; i < Notes; i++) await client.StoredNote($"{i}").Write($"note {i}");
        await UntilAsync(() => cluster.Nodes[0].Groups.Any(group => group.Status.SnapshotIndex > Notes / 2));
        await cluster.Nodes[0].DisposeAsync();
        await cluster.StartNodeAsync(0);
        await client.StoredNote("0").Read();
        var before = engine.RowsRead;

        for (var i = 1; i <= Notes / 4; i++) Assert.Equal($"note {i}", await client.StoredNote($"{i}").Read());

        // The partition may apply an entry of its own between an activation and its confirmation.
        Assert.InRange(engine.RowsRead - before, Notes / 4, (Notes / 4) + 10);
    }

    static void AddKinds(GrainKinds kinds) => kinds.Add<StoredNoteGrain>("storednote");

    static void Configure(ActorClusterOptions options)
    {
        EagerRowEngine.Configure(options);
        options.Partitions = 1;
    }
}
