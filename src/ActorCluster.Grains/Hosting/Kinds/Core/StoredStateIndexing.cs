using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Hosting;

/// <summary>Computes index values from serialized states, without an activation. This runs application code, so never call it in a mailbox.</summary>
static class StoredStateIndexing
{
    /// <summary>The length at which an error is truncated. An exception's message can be arbitrarily long.</summary>
    const int ErrorLength = 500;

    /// <summary>Returns the indexes that this node declares for a kind.</summary>
    public static IReadOnlyList<GrainIndexDefinition> IndexesOf(this GrainKinds kinds, string kind) => Find(kinds, kind)?.Definitions ?? [];

    /// <summary>Returns whether this node can compute the values of an index.</summary>
    public static bool Declares(this GrainKinds kinds, string kind, ulong id) => kinds.IndexesOf(kind).Any(index => index.Id == id);

    /// <summary>Returns the <c>index_values</c> of a command that writes a state. They are empty if this node knows no index of the kind.</summary>
    /// <exception cref="InvalidDataException">The state cannot be read, or a value is too large.</exception>
    public static ByteString IndexValuesOf(this GrainKinds kinds, string kind, ByteString state, uint stateVersion)
    {
        try
        {
            return Find(kinds, kind)?.ValuesOf(Read(kinds, kind, state, stateVersion)) ?? ByteString.Empty;
        }
        catch (Exception e) when (e is not InvalidDataException && !MemoryShortage.Caused(e))
        {
            throw new InvalidDataException($"the state cannot be indexed: {e.GetType().Name}: {e.Message}", e);
        }
    }

    /// <summary>Computes the value or the error of each grain, for an index that this node declares.</summary>
    public static ComputedIndexValues Compute(this GrainKinds kinds, ComputeIndexValues request)
    {
        var (indexes, computed) = (Find(kinds, request.Kind)!, new ComputedIndexValues());
        foreach (var grain in request.Grains)
        {
            var result = new GrainIndexValue { Identity = grain.Identity, Version = grain.Version };
            computed.Values.Add(result);
            try
            {
                result.Value = indexes.ValueOf(request.Id, Read(kinds, request.Kind, grain.State, grain.StateVersion));
            }
            catch (Exception e)
            {
                if (MemoryShortage.Caused(e)) throw new StateMemoryException(request.Kind, grain.Identity, e);

                // The migration, the deserializer and the getters are application code. One grain must not stop the others from being indexed.
                result.Error = $"{e.GetType().Name}: {e.Message.AsSpan(0, Math.Min(e.Message.Length, ErrorLength))}";
            }
        }

        return computed;
    }

    static KindIndexes? Find(GrainKinds kinds, string kind) =>
        kinds.ClassOf(kind) is { } grain ? KindIndexes.Of(grain, kind, kinds.OptionsOf(kind).StateVersion) : null;

    static object Read(GrainKinds kinds, string kind, ByteString state, uint stateVersion) =>
        kinds.StateCodecOf(kind)!.Read(new StoredGrain(state, Epoch.None, Version: 1) { StateVersion = stateVersion });
}
