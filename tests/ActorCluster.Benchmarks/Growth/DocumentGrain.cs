using System.Security.Cryptography;
using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Growth;

/// <summary>A text that does not compress well: the bulk of a cluster's data.</summary>
public interface IDocument : IGrain
{
    /// <summary>Counts a view, and returns a text of the given length.</summary>
    Task<string> View(int replyBytes);

    [ReadOnly]
    Task<int> Length();

    Task Delete();
}

public sealed class DocumentState
{
    public string Text { get; set; } = "";

    public int Views { get; set; }
}

public sealed class DocumentGrain : Grain<DocumentState>, IDocument
{
    public Task<string> View(int replyBytes)
    {
        State.Views++;
        return Task.FromResult(RandomText(replyBytes));
    }

    public Task<int> Length() => Task.FromResult(State.Text.Length);

    public Task Delete()
    {
        DeleteState();
        return Task.CompletedTask;
    }

    /// <summary>Returns letters and digits, so that JSON needs no escapes. The length is a multiple of four.</summary>
    internal static string RandomText(int length) =>
        Convert.ToBase64String(RandomNumberGenerator.GetBytes(length / 4 * 3)).Replace('+', 'a').Replace('/', 'b');
}
