using System.Text.Json;

namespace ActorCluster.Links.Http;

/// <summary>Estimates the memory that a JSON text needs once it is parsed into items, without allocating any of it.</summary>
static class JsonCost
{
    /// <summary>A text up to this length is not counted: it cannot expand to much more than the server's buffers for its connection.</summary>
    const int SmallBytes = 2 * 1024;

    /// <summary>One copy as UTF-8, and one as strings in UTF-16.</summary>
    const int Copies = 3;

    /// <summary>Estimates DynamoDB JSON, in which a value takes four tokens or more.</summary>
    public static long OfTyped(ReadOnlySpan<byte> json) => Of(json, bytesPerToken: 64);

    /// <summary>Estimates plain JSON, in which a single token can become an attribute value.</summary>
    public static long OfPlain(ReadOnlySpan<byte> json) => Of(json, bytesPerToken: 128);

    static long Of(ReadOnlySpan<byte> json, int bytesPerToken)
    {
        if (json.Length <= SmallBytes) return 0;
        var cost = (long)Copies * json.Length;
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        try
        {
            while (reader.Read()) cost += bytesPerToken;
            return cost;
        }
        catch (JsonException)
        {
            return cost; // The caller's parser stops at the same token and reports the error.
        }
    }
}
