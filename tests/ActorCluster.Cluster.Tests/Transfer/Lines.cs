using System.Text;
using ActorCluster.Client;

namespace ActorCluster.Cluster.Tests.Transfer;

/// <summary>Builds, imports and exports JSON Lines as strings.</summary>
static class Lines
{
    public static readonly GrainImportOptions Replace = new() { Existing = ExistingGrains.Replace };

    /// <summary>Returns a line of a <see cref="ShelfGrain"/> exactly as an export writes it.</summary>
    public static string Of(string kind, string identity, long total) =>
        $$$"""{"kind":"{{{kind}}}","identity":"{{{identity}}}","stateVersion":0,"state":{"Total":{{{total}}}}}""" + "\n";

    public static string Many(string kind, int count) => string.Concat(Enumerable.Range(0, count).Select(i => Of(kind, $"g{i:d6}", i)));

    public static string[] Split(string text) => [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line + "\n")];

    public static byte[] Utf8(this string text) => Encoding.UTF8.GetBytes(text);

    public static Task<GrainImportResult> ImportAsync(this ActorClusterClient client, string kind, string text, GrainImportOptions? options = null) =>
        client.Transfer.ImportAsync(kind, new MemoryStream(text.Utf8()), options);

    public static async Task<string> ExportAsync(this ActorClusterClient client, string kind, MemoryStream? to = null)
    {
        await client.Transfer.ExportAsync(kind, to ??= new MemoryStream());
        return Encoding.UTF8.GetString(to.ToArray());
    }

    /// <summary>Creates a shelf with 800 boxes, which take 1.6 MB.</summary>
    public static async Task FillAsync(this ActorClusterClient client, string identity)
    {
        await client.Shelf(identity).Fill(-400, 400);
        await client.Shelf(identity).Fill(0, 400);
    }
}

/// <summary>Runs an action once, before the first read or write at or after a position.</summary>
sealed class PausingStream : MemoryStream
{
    readonly long _position;
    Func<Task>? _action;

    public PausingStream(string text, long position, Func<Task> action)
    {
        Write(text.Utf8());
        (Position, _position, _action) = (0, position, action);
    }

    public bool HasPaused => _action is null;

    public override async ValueTask<int> ReadAsync(Memory<byte> destination, CancellationToken cancellationToken = default)
    {
        await PauseAsync();
        return Read(destination.Span);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        await PauseAsync();
        Write(source.Span);
    }

    Task PauseAsync() => Position >= _position && Interlocked.Exchange(ref _action, null) is { } action ? action() : Task.CompletedTask;
}
