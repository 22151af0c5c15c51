using System.Text.Json;
using ActorCluster.Serialization;

namespace ActorCluster.Observers;

/// <summary>The codec of an observer interface. A reference is the text of its <see cref="ObserverId"/>.</summary>
sealed class ObserverCodec(Type type, Codec strings) : Codec(type)
{
    public override void Write(GraphWriter writer, object value, object? initial, Origin? origin) =>
        strings.Write(writer, ObserverId.Of(value).ToString(), null, origin);

    public override object? Read(GraphReader reader, JsonElement json, object? initial) =>
        json.ValueKind == JsonValueKind.String && ObserverId.Parse(json.GetString()!) is { } id
            ? ObserverInterfaces.Create(Type, id)
            : throw new JsonException($"a reference to {TypeNames.Display(Type)} must be the text of a result of CreateObjectReference.");

    public override bool Same(GraphComparer comparer, object original, object copy) => original.Equals(copy) || comparer.ValueDiffers();
}
