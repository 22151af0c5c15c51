using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>The converters that <see cref="GrainJson"/> has registered for the whole process. This class is thread-safe.</summary>
static class RegisteredConverters
{
    static readonly Lock Gate = new();
    static volatile JsonConverter[] _all = [];

    /// <summary>Gets the converters. Each registration replaces the array.</summary>
    public static JsonConverter[] All => _all;

    public static bool Covers(Type type)
    {
        foreach (var converter in _all)
            if (converter.CanConvert(type)) return true;
        return false;
    }

    public static void Add(JsonConverter converter)
    {
        lock (Gate)
        {
            // Each host of a test process repeats its registrations.
            if (Array.Exists(_all, known => known.GetType() == converter.GetType())) return;
            if (converter.Type is { } type && Array.Find(_all, known => known.Type == type) is { } first)
                throw new InvalidOperationException($"{TypeNames.Display(type)} already has the converter {TypeNames.Display(first.GetType())}.");
            _all = [.. _all, converter];
        }
    }

    /// <summary>Appends the converters to options, so that those which the options declare take precedence.</summary>
    public static void AddTo(JsonSerializerOptions options)
    {
        foreach (var converter in _all) options.Converters.Add(converter);
    }
}
