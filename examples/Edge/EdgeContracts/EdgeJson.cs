using System.Text.Json;
using System.Text.Json.Serialization;

namespace Edge.Contracts;

/// <summary>The JSON format of all messages between the control plane and the agents.</summary>
public static class EdgeJson
{
    public static JsonSerializerOptions Options { get; } = Configure(new JsonSerializerOptions(JsonSerializerDefaults.Web));

    /// <summary>Creates a body with a known length. <c>JsonContent</c> uses chunked encoding, which costs the server more to read.</summary>
    public static HttpContent ContentOf(object body) =>
        new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(body, body.GetType(), Options))
        {
            Headers = { ContentType = new("application/json") },
        };

    public static JsonSerializerOptions Configure(JsonSerializerOptions options)
    {
        options.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
        options.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull;
        options.Converters.Add(new JsonStringEnumConverter<SyncActionType>(JsonNamingPolicy.SnakeCaseUpper));
        options.Converters.Add(new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower));
        return options;
    }
}
