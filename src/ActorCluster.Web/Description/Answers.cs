using System.ComponentModel;
using System.Text.Json;

namespace ActorCluster.Web.Description;

// Response types for the OpenAPI description only. The handlers write the actual responses without creating objects.

[Description("An RFC 9457 problem details object that includes the outcome of the request.")]
sealed record Problem(
    [property: Description("The machine-readable error code.")] string Code,
    [property: Description("A human-readable explanation of the error, its cause and any limit involved.")] string Message,
    [property: Description("NotExecuted: the request had no effect. Unknown: it may have taken effect, or still may. "
        + "Result: it completed with a definite result that is not a value.")] Outcome Outcome,
    [property: Description("Whether the request is safe to retry: it had no effect, and a retry may succeed.")] bool RetrySafe,
    string Type,
    string Title,
    int Status,
    string Detail,
    [property: Description("The request path.")] string? Instance = null,
    [property: Description("The latest position, if the position of a watch is too old.")] string? Position = null);

enum Outcome
{
    NotExecuted,
    Unknown,
    Result,
}

sealed record KeyWritten(string Key, uint Partition, [property: Description("Increases with every write to the partition.")] ulong Version);

sealed record KeyChanged(string Key, uint Partition, ulong Version, [property: Description("The value after `add`.")] long? Value = null);

sealed record KeyDeleted(string Key, uint Partition, ulong Version, bool Existed);

sealed record KeyPage(
    IReadOnlyList<KeyListed> Items,
    [property: Description("The position from which a watch misses no change.")] string Position,
    [property: Description("Present if more keys exist. Pass it as `after`.")] string? Next = null);

sealed record KeyListed(
    string Key,
    ulong Version,
    string? Value = null,
    [property: Description("Replaces `value` if the value is not valid UTF-8.")] string? Base64 = null,
    string? ContentType = null,
    [property: Description("The milliseconds until the key expires.")] long? TtlMs = null);

sealed record LeaseShown(
    [property: Description("Starts with the prefix of the lease's keys. An ID is never reused.")] string Id,
    [property: Description("How long the lease lasts after each renewal.")] ulong TtlMs,
    [property: Description("The milliseconds until the lease expires.")] ulong LeftMs);

sealed record TableList(IReadOnlyList<string> Tables);

sealed record TableShown(string Table, TableKeyShown PartitionKey, TableKeyShown? SortKey = null);

sealed record TableKeyShown(string Name, string Type);

sealed record ItemWritten(string Table);

sealed record Removed(bool Existed);

sealed record ItemPage(
    IReadOnlyList<JsonElement> Items, [property: Description("Present if more items exist. Pass it as `from`.")] string? Next = null);

sealed record GrainPlace(
    string Kind,
    string Identity,
    [property: Description("Whether the grain is active. If not, the next call activates it on that node.")] bool Active,
    string Node,
    uint Partition,
    [property: Description("The human-readable reason for the placement.")] string Why,
    DateTimeOffset? Since = null);

sealed record GrainKindList(
    IReadOnlyList<GrainKindShown> Kinds,
    [property: Description("Virtual actors without methods that can be called with JSON.")] IReadOnlyList<string> PlainKinds);

sealed record GrainKindShown(string Kind, IReadOnlyList<GrainMethodShown> Methods);

sealed record GrainMethodShown(
    string Name,
    bool ReadOnly,
    [property: Description("The JSON schema of the request body.")] JsonElement Takes,
    [property: Description("The JSON schema of the response.")] JsonElement? Returns = null);

sealed record Health(
    [property: Description("Healthy, Degraded (the node serves requests, but an operator should check the warnings) or Unhealthy.")] string Status,
    string Node,
    [property: Description("The node's membership state.")] string State,
    bool Formed,
    [property: Description("The nodes that are still missing while the cluster forms.")] IReadOnlyList<string> WaitingFor,
    IReadOnlyList<string> Reasons,
    IReadOnlyList<string> Warnings,
    [property: Description("Absent if no application node is attached, or if the caller lacks a required token.")]
    AttachedApplicationNodes? ApplicationNodes = null);

sealed record AttachedApplicationNodes(
    int Count,
    [property: Description("Up to 20 nodes, those with the highest CPU or memory usage first.")] IReadOnlyList<ApplicationNodeLoad> Busiest);

sealed record ApplicationNodeLoad(string Name, string Application, string Version, int Activations, int CpuPercent, int MemoryPercent, bool Draining);

sealed record TokenList(IReadOnlyList<TokenShown> Tokens);

sealed record TokenShown(
    string Name,
    string Role,
    ulong CreatedMs,
    string CreatedBy,
    IReadOnlyList<string>? Keys = null,
    IReadOnlyList<string>? Tables = null,
    IReadOnlyList<string>? Kinds = null,
    string? Rate = null,
    ulong? ExpiresMs = null,
    [property: Description("When the secret from before the last rotation expires.")] ulong? OldUntilMs = null,
    [property: Description("When the token was last used, to the minute.")] ulong? UsedMs = null);

sealed record TokenMade(string Name, [property: Description("The secret, which cannot be retrieved again.")] string Token);

sealed record TokenEnded(string Name);

sealed record AuditLog([property: Description("The entries, oldest first.")] IReadOnlyList<AuditShown> Audit);

sealed record AuditShown(ulong AtMs, string By, string From, string Node, string What, string Outcome);

sealed record Session([property: Description("Whether this node requires tokens.")] bool Tokens, string? Name = null, string? Role = null);

sealed record SignInPlace([property: Description("If absent, users sign in with a token.")] string? Issuer = null);

sealed record SignInWay(string Location);
