using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace EdgeAgent.Wasm;

/// <summary>A request to a function, passed as JSON. The method is the first property and the path is the second.</summary>
public sealed record FunctionRequest
{
    static readonly Dictionary<string, string> None = [];

    /// <summary>Escapes only what JSON requires, because the output is never embedded in HTML.</summary>
    static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public required string Method { get; init; }
    public required string Path { get; init; }
    public string Host { get; init; } = "";

    /// <summary>The parameters that the route's pattern captured from the request path.</summary>
    public IReadOnlyDictionary<string, string> Parameters { get; init; } = None;
    public IReadOnlyDictionary<string, string> Query { get; init; } = None;

    /// <summary>The request headers, with lowercase names.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = None;
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>The health check request. A new version must respond to it with a status below 500 before it receives traffic.</summary>
    public static FunctionRequest Check { get; } = new()
    {
        Method = "GET",
        Path = "/",
        Headers = new Dictionary<string, string> { ["edge-check"] = "1" },
    };

    public ReadOnlyMemory<byte> ToJson()
    {
        var json = new ArrayBufferWriter<byte>(512 + Body.Length);
        using var writer = new Utf8JsonWriter(json, Plain);
        writer.WriteStartObject();
        writer.WriteString("method", Method);
        writer.WriteString("path", Path);
        writer.WriteString("host", Host);
        Write(writer, "params", Parameters);
        Write(writer, "query", Query);
        Write(writer, "headers", Headers);
        if (Utf8.IsValid(Body.Span)) writer.WriteString("body", Body.Span);
        else writer.WriteBase64String("body_base64", Body.Span);
        writer.WriteEndObject();
        writer.Flush();
        return json.WrittenMemory;
    }

    static void Write(Utf8JsonWriter writer, string name, IReadOnlyDictionary<string, string> values)
    {
        writer.WriteStartObject(name);
        foreach (var (key, value) in values) writer.WriteString(key, value);
        writer.WriteEndObject();
    }
}
