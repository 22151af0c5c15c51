using ActorCluster.Calls.Transfer;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>Converts binary states to JSON for an export. JSON replaces the bytes only if an import would restore exactly those bytes.</summary>
static class ExportStates
{
    public static IEnumerable<TransferGrain> Describe(StateCodec codec, ImportBatch batch)
    {
        // JSON can be many times as large as protobuf. States beyond this budget stay binary, so that replies and lines keep their limits.
        var free = (3 * Limits.MaxValueBytes) - batch.CalculateSize();
        foreach (var grain in batch.Grains)
        {
            var described = grain.HasStateBytes ? Describe(codec, grain) : grain;
            free -= described.CalculateSize() - grain.CalculateSize();
            yield return free >= 0 ? described : grain;
        }
    }

    static TransferGrain Describe(StateCodec codec, TransferGrain grain)
    {
        try
        {
            var json = codec.ToJson(new StoredGrain(grain.StateBytes, Epoch.None, Version: 1) { StateVersion = grain.StateVersion });
            if (!JsonLineText.Fits(json)) return grain;
            return !codec.StoresJson && grain.StateVersion == codec.StateVersion && codec.FromJson(json.Memory).Equals(grain.StateBytes)
                ? new TransferGrain(grain) { StateJson = json }
                : new TransferGrain(grain) { ViewJson = json };
        }
        catch (InvalidDataException)
        {
            return grain; // A state that the kind cannot read is exported as its bytes.
        }
    }
}
