using System.Text.Json;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>Hashes the arguments and the request context of a call, whatever the order of their properties and whatever its trace is.</summary>
static class CallValues
{
    /// <summary>Hashes a message together with the current request context.</summary>
    public static ulong Of(ByteString message) => CallHashes.Combine(OfArguments(message.Span), OfContext());

    static ulong OfArguments(ReadOnlySpan<byte> message)
    {
        // A scalar has one spelling, and no proto3 message begins with one of these bytes.
        if (message is not [(byte)'{' or (byte)'[', ..]) return StableHash.Of(message);
        try
        {
            var reader = new Utf8JsonReader(message);
            reader.Read();
            var hash = OfValue(ref reader);
            return reader.Read() ? StableHash.Of(message) : hash;
        }
        catch (JsonException)
        {
            // It has a format of the application, or is nested very deeply.
            return StableHash.Of(message);
        }
    }

    static ulong OfValue(ref Utf8JsonReader reader)
    {
        var type = reader.TokenType;
        var hash = 0UL;
        if (type == JsonTokenType.StartObject)
        {
            while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
            {
                var name = StableHash.Of(reader.ValueSpan);
                reader.Read();
                hash += CallHashes.Combine(name, OfValue(ref reader));
            }
        }
        else if (type == JsonTokenType.StartArray)
        {
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray) hash = CallHashes.Combine(hash, OfValue(ref reader));
        }
        else
        {
            hash = StableHash.Of(reader.ValueSpan);
        }

        return hash + (ulong)type;
    }

    static ulong OfContext()
    {
        var hash = 0UL;
        if (RequestContext.Current.IsEmpty) return hash;
        foreach (var (key, value) in RequestContext.Entries)
            if (key is not ("traceparent" or "tracestate")) hash += CallHashes.Combine(StableHash.Of(key), StableHash.Of(value));
        return hash;
    }
}
