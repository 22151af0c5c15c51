using System.Text.Json;

namespace ActorCluster.Engine.Tests.Model;

public sealed partial class JsonText
{
    internal static JsonText Of<T>(T value) => new() { Value = JsonSerializer.Serialize(value) };

    internal T To<T>() => JsonSerializer.Deserialize<T>(Value)!;
}
