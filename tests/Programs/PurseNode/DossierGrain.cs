using ActorCluster.Grains;

namespace ActorCluster.Testing.Soak;

/// <summary>The workload of the soak test: large states, streams, reminders and a slow subscriber.</summary>
public interface IDossier : IGrain
{
    Task Fill(int bytes);

    Task RemindAt(DateTimeOffset due);

    Task Review();

    [ReadOnly]
    Task<(int Bytes, int Reviews)> Describe();

    [ReadOnly]
    IAsyncEnumerable<string> Lines();

    [ReadOnly]
    Task<int> ProcessId();

    [ReadOnly]
    Task<long> HeapBytes();
}

public sealed record Memo(string Text);

public sealed class Dossier
{
    public string Text { get; set; } = "";

    public int Reviews { get; set; }
}

public sealed class DossierGrain : Grain<Dossier>, IDossier
{
    public DossierGrain() => OnEvent<Memo>(async (_, ct) =>
    {
        await Task.Delay(500, ct);
        State.Reviews++;
    });

    public Task Fill(int bytes)
    {
        State.Text = Random.Shared.GetHexString(bytes);
        return Task.CompletedTask;
    }

    public Task RemindAt(DateTimeOffset due)
    {
        RemindAt("review", due, me => me.Dossier(Identity).Review());
        return Task.CompletedTask;
    }

    public Task Review()
    {
        State.Reviews++;
        return Task.CompletedTask;
    }

    public Task<(int Bytes, int Reviews)> Describe() => Task.FromResult((State.Text.Length, State.Reviews));

    public IAsyncEnumerable<string> Lines() => Enumerable.Repeat(State.Text, 1_000).ToAsyncEnumerable();

    public Task<int> ProcessId() => Task.FromResult(Environment.ProcessId);

    public Task<long> HeapBytes() => Task.FromResult(GC.GetTotalMemory(forceFullCollection: true));
}
