using System.Globalization;
using System.IO.Pipelines;
using ActorCluster.Client;

namespace ActorCluster.Benchmarks.Growth;

/// <summary>A number of stored grains of one size.</summary>
sealed record Documents(int Count, int BytesEach)
{
    public double Bytes => (double)Count * BytesEach;

    public static string IdentityOf(int number) => number.ToString("d8", CultureInfo.InvariantCulture);

    /// <summary>Stores or overwrites the grains through an import, which is several times as fast as a call to each.</summary>
    public async Task StoreAsync(ActorClusterClient client, CancellationToken ct)
    {
        var pipe = new Pipe();
        var writing = Task.Run(WriteAsync, ct);
        await using (var lines = pipe.Reader.AsStream())
            await client.Transfer.ImportAsync("document", lines, new() { SinglePass = true, Existing = ExistingGrains.Replace }, ct);
        await writing;

        async Task WriteAsync()
        {
            await using var lines = new StreamWriter(pipe.Writer.AsStream(), bufferSize: 1 << 16);
            for (var number = 0; number < Count; number++)
            {
                var state = $$"""{"Text":"{{DocumentGrain.RandomText(BytesEach)}}","Views":0}""";
                await lines.WriteLineAsync($$"""{"kind":"document","identity":"{{IdentityOf(number)}}","stateVersion":0,"state":{{state}}}""");
            }
        }
    }

    /// <summary>Returns the grain for a call. Consecutive calls get grains that are far apart.</summary>
    public IDocument Pick(IGrainCaller grains, int call) => grains.Document(IdentityOf((int)(call * 1_000_003L % Count)));

    /// <summary>Fails unless a sample of the grains has its text.</summary>
    public Task VerifyAsync(IGrainCaller grains, CancellationToken ct) => Parallel.ForAsync(0, 2_000, Callers(ct), async (call, _) =>
    {
        var length = await Pick(grains, call).Length();
        if (length != BytesEach) throw new InvalidOperationException($"a document has {length} bytes instead of {BytesEach}");
    });

    public static ParallelOptions Callers(CancellationToken ct) => new() { MaxDegreeOfParallelism = 64, CancellationToken = ct };
}
