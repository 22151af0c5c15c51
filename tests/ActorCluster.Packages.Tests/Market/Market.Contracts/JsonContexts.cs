using System.Text.Json.Serialization;

namespace Market.Contracts;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, UseStringEnumConverter = true)]
[JsonSerializable(typeof(Preferences))]
public sealed partial class SnakeCaseJson : JsonSerializerContext;

[GrainJson(typeof(SnakeCaseJson))]
public sealed record Preferences
{
    [Indexed]
    public string DisplayName { get; init; } = "";

    public Currency PaysIn { get; init; }
}

[GrainJson(typeof(SnakeCaseJson))]
public interface IProfile : IGrain
{
    /// <summary>Stores the preferences, and returns the previous ones.</summary>
    Task<Preferences> Swap(Preferences preferences);
}
