using System.Text.Json;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Links.Access;

/// <summary>Formats tokens and the audit log as JSON, for both the HTTP API and <c>actorctl --json</c>.</summary>
static class AccessJson
{
    public static void Write(Utf8JsonWriter json, Token token)
    {
        json.WriteStartObject();
        json.WriteString("name"u8, token.Name);
        json.WriteString("role"u8, token.Role.ToString());
        if (token.Limits is { } limits) WriteLimits(json, limits);
        if (token.Requests > 0) json.WriteString("rate"u8, RateText.Of(token));
        json.WriteNumber("createdMs"u8, token.CreatedMs);
        json.WriteString("createdBy"u8, token.CreatedBy);
        if (token.ExpiresMs > 0) json.WriteNumber("expiresMs"u8, token.ExpiresMs);
        if (token.OldUntilMs > 0) json.WriteNumber("oldUntilMs"u8, token.OldUntilMs);
        if (token.UsedMs > 0) json.WriteNumber("usedMs"u8, token.UsedMs);
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, AuditEntry deed)
    {
        json.WriteStartObject();
        json.WriteNumber("atMs"u8, deed.AtMs);
        json.WriteString("by"u8, deed.By);
        json.WriteString("from"u8, deed.From);
        json.WriteString("node"u8, deed.Node);
        json.WriteString("what"u8, deed.What);
        json.WriteString("outcome"u8, deed.Outcome.Length == 0 ? "done" : deed.Outcome);
        json.WriteEndObject();
    }

    public static void WriteLimits(Utf8JsonWriter json, AccessLimits limits)
    {
        Write(json, "keys", limits.Keys);
        Write(json, "tables", limits.Tables);
        Write(json, "kinds", limits.Kinds);
    }

    static void Write(Utf8JsonWriter json, string name, IReadOnlyCollection<string> texts)
    {
        if (texts.Count == 0) return;
        json.WriteStartArray(name);
        foreach (var text in texts) json.WriteStringValue(text);
        json.WriteEndArray();
    }
}
