using System.Text.Json;
using System.Text.Json.Serialization;

namespace Market.Contracts;

public enum Currency { Dollar, Euro }

public readonly record struct Money(decimal Amount, Currency Currency);

public sealed record Address(string City);

public abstract record Note;

public sealed record Text(string Body) : Note;

public sealed record Priced(Sku Sku, Money Price) : Note;

/// <summary>A type whose field cannot be stored, so that it needs its converter.</summary>
public sealed class Sku(string code) : IEquatable<Sku>
{
    readonly Func<string> _code = () => code;

    public bool Equals(Sku? other) => other?.ToString() == ToString();

    public override bool Equals(object? obj) => Equals(obj as Sku);

    public override int GetHashCode() => ToString().GetHashCode(StringComparison.Ordinal);

    public override string ToString() => _code();
}

public sealed class SkuConverter : JsonConverter<Sku>
{
    /// <summary>Registers the converter, which each process does first.</summary>
    public static void Register() => GrainJson.Register(new SkuConverter());

    public override Sku Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetString()!);

    public override void Write(Utf8JsonWriter writer, Sku value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());
}

public sealed class Notebook
{
    readonly List<Note> _notes = [];

    public Guid Id { get; } = Guid.NewGuid();

    public IReadOnlyList<Note> Notes => _notes;

    public Dictionary<string, int> Tags { get; } = new(StringComparer.OrdinalIgnoreCase);

    [JsonIgnore]
    public string? Draft { get; set; }

    public void Add(Note note, string tag)
    {
        _notes.Add(note);
        Tags[tag] = Tags.GetValueOrDefault(tag) + 1;
        Draft = tag;
    }
}

public interface INotes : IGrain
{
    Task<Notebook> Add(Note note, string tag);
}
