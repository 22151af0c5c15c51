using System.Text.Json;
using ActorCluster.Calls.Transfer;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>
/// Converts what Orleans stored for a grain to a state. Orleans stores a plain state as it is, and wraps a transactional or a journaled one in a
/// record of its own.
/// </summary>
sealed class OrleansStates(GrainKinds kinds, GraphSerializer serializer, Type type, Action<string> warn)
{
    readonly OrleansReferences _references = new(kinds, warn);
    readonly OrleansTypes _types = new(warn);

    /// <exception cref="InvalidDataException">The grain's <see cref="TransferGrain.OrleansJson"/> cannot be converted.</exception>
    public byte[] Convert(TransferGrain given)
    {
        using var document = JsonDocument.Parse(given.OrleansJson.Memory, JsonLineText.LineOptions);
        var (root, losses) = (document.RootElement, new OrleansLosses(given, warn));
        var json = new OrleansJson(root, serializer.Catalog, _types, _references, losses);
        var state = Wrapped(root, "Log", "WriteVector") is { } log ? Replay(json, log, losses) : Read(json, StateIn(root), type);
        losses.ThrowIfRejected();
        var encoded = serializer.Encode(type, state.Value, state.Unknown);
        serializer.Verify(encoded, encoded.Json);
        return encoded.Json;
    }

    /// <summary>Returns a property of one of Orleans' records. A second property identifies the record, because type names are optional.</summary>
    static JsonElement? Wrapped(JsonElement root, string name, string sibling) =>
        root.ValueKind == JsonValueKind.Object
        && OrleansJson.TextOf(root, "$type")?.StartsWith("Orleans.", StringComparison.Ordinal) != false
        && root.TryGetProperty(sibling, out _) && root.TryGetProperty(name, out var value)
            ? value
            : null;

    static JsonElement StateIn(JsonElement root)
    {
        if (Wrapped(root, "CommittedState", "PendingStates") is not { } committed) return Wrapped(root, "State", "WriteVector") ?? root;
        // Another grain holds the outcome of a prepared transaction, so either state could be half of a transfer.
        return ElementsOf(root.GetProperty("PendingStates")).Any()
            ? throw new InvalidDataException(
                "an Orleans transaction of this grain is in doubt; start a silo, read the grain in a transaction, and stop the silo when it is idle")
            : committed;
    }

    static JsonElement.ArrayEnumerator ElementsOf(JsonElement list) => OrleansJson.ContentOf(list) is { ValueKind: JsonValueKind.Array } array
        ? array.EnumerateArray()
        : throw new InvalidDataException("'Log' or 'PendingStates' is not a valid list");

    /// <summary>Applies the events to a new state, as <c>JournaledGrain</c> does by default.</summary>
    Decoded Replay(OrleansJson json, JsonElement log, OrleansLosses losses)
    {
        losses.KeepsUnknown = false;
        var state = Activator.CreateInstance(type);
        foreach (var stored in ElementsOf(log).Select(json.Resolve))
        {
            var (eventType, apply) = _types.EventOf(type, OrleansJson.TextOf(stored, "$type"));
            apply.Invoke(state, Read(json, stored, eventType).Value);
        }

        return new(state, null);
    }

    /// <summary>Null is allowed everywhere, because the application itself stored it.</summary>
    Decoded Read(OrleansJson json, JsonElement value, Type declared) =>
        serializer.Decode(declared, new EditableJson(serializer.Catalog, declared).ToStored(json.Convert(declared, value), _ => true, ""));
}
