using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;

namespace ActorCluster.Links.Access;

/// <summary>Maps client requests to the rights that they require. Deterministic.</summary>
static class QuestionRights
{
    /// <summary>Returns the right that a request requires. Any request not listed here requires an operator.</summary>
    public static AccessRight Of(LinkMessage question) => question.ContentCase switch
    {
        Content.GetRoutes => AccessRight.Look,
        // Each notification in the response is authorized by the kind of its grain.
        Content.ObserverPoll => AccessRight.Look,
        Content.KvRequest => Of(question.KvRequest),
        Content.BlockRequest => Of(question.BlockRequest),
        // Only the grain's host knows which methods are read-only: see OnlyReads.
        Content.GrainRequest => new(AccessRole.Reader, AccessScope.Kinds, question.GrainRequest.Kind),
        Content.RepairRequest when question.RepairRequest is { Inspect: not null } or { ReadCollection: not null } =>
            new(AccessRole.Reader, AccessScope.Kinds, question.RepairRequest.Kind),
        Content.Locate => new(question.Locate.Peek ? AccessRole.Reader : AccessRole.Writer, AccessScope.Kinds, question.Locate.Kind),
        Content.GrainQueryRequest when question.GrainQueryRequest.Query is { } query =>
            new(query.AllowsScan ? AccessRole.Operator : AccessRole.Reader, AccessScope.Kinds, query.Kind),
        Content.TransferRequest when question.TransferRequest is { Page: not null } or { Part: not null } =>
            new(AccessRole.Reader, AccessScope.Kinds, question.TransferRequest.Kind),
        // Partitions identify tables by ID, but token limits list them by name.
        Content.TableRequest => new(IsRead(question.TableRequest) ? AccessRole.Reader : AccessRole.Writer, AccessScope.Everything),
        // A summary holds only counts, kinds and methods, as metrics do. Letters hold arguments and stack traces.
        Content.DeadLetterRequest when question.DeadLetterRequest.Summarize is not null => AccessRight.Look,
        _ => AccessRight.Operate,
    };

    /// <summary>Returns whether a request is one that only members and application nodes send. Its handler checks what it may do.</summary>
    internal static bool IsForHosts(LinkMessage question) =>
        question.ContentCase is Content.ApplicationRequest or Content.PlacedGrain or Content.CommitRequest or Content.RecordStart;

    /// <summary>Returns the right that the request of an application node requires. Its code may scan grains, as it may on a member.</summary>
    internal static AccessRight OfApplication(LinkMessage question) =>
        IsForHosts(question) || question.GrainQueryRequest?.Query is not null ? AccessRight.Look : Of(question);

    /// <summary>Returns the audit log description of a request, or null if it is not audited.</summary>
    public static string? Deed(LinkMessage question) => question.ContentCase switch
    {
        Content.CutRequest when question.CutRequest.Step == CutStep.Begin => "start a cluster backup",
        Content.TransferRequest when question.TransferRequest is { Write.RewindsToMs: > 0 and < 1UL << 47 and var toMs, Kind.Length: <= 64 } rewind =>
            $"rewind grains of kind '{rewind.Kind}' to {AuditText.TimeOf(toMs)}{NoteOf(rewind.Write)}",
        Content.TransferRequest when question.TransferRequest is { Write: { } batch } import =>
            TransferAuditText("import", import.Kind, batch.Replaces || batch.Grains.Any(grain => grain.IfVersion > 0)),
        Content.ImportRequest when question.ImportRequest.Releases => "release the deliveries that a restore held",
        Content.ImportRequest when question.ImportRequest.Step is { IsAccepted: true } => "accept the data that an abandoned restore left",
        Content.ImportRequest when question.ImportRequest.Step is { Source: 0, TakenMs: 0 } => "start without the data of the backup",
        Content.ImportRequest when question.ImportRequest.Step is { Source: 0 } => "abandon an unfinished restore",
        Content.ImportRequest when question.ImportRequest.Step is { TakenMs: < 1UL << 47 and var takenMs } step =>
            $"restore a backup of {AuditText.TimeOf(takenMs)}{(step.Replaces ? ", replacing all data" : "")}",
        Content.ImportRequest => "start an import into the cluster",
        Content.GrainRequest when question.GrainRequest is { Call: { } call } request =>
            TopicRights.ClearingOf(request.Kind, request.Identity, call.MessageType),
        Content.DeadLetterRequest when question.DeadLetterRequest.HasRetry => DeadLetterAuditText("retry", question.DeadLetterRequest.Retry),
        Content.DeadLetterRequest when question.DeadLetterRequest.HasDiscard => DeadLetterAuditText("discard", question.DeadLetterRequest.Discard),
        _ => null,
    };

    /// <summary>The entries of a rewind's batches are equal, so the log keeps one. That needs a text which the log does not truncate.</summary>
    static string NoteOf(ImportBatch batch) => batch.RewindNote.Length == 0 ? "" : $" {AuditText.Shorten(batch.RewindNote, maxLength: 360)}";

    /// <summary>Returns null for an invalid id: the request is rejected, and its text stays out of the audit log.</summary>
    static string? DeadLetterAuditText(string verb, string id) => id.Length == 32 && id.All(char.IsAsciiHexDigit) ? $"{verb} dead letter {id}" : null;

    /// <summary>Returns the audit log description of an export or an import of grains, or null if the kind is too long to be valid.</summary>
    public static string? TransferAuditText(string verb, string kind, bool replaces = false) =>
        kind.Length > 64 ? null : $"{verb} grains of kind '{kind}'{(replaces ? ", replacing existing ones" : "")}";

    /// <summary>An export is audited only if it returns grains, so that a reader cannot fill the audit log with the names of unknown kinds.</summary>
    internal static string? ExportDeed(LinkMessage question, LinkMessage reply) =>
        question.TransferRequest is { Encode: null, Describe: null } export && reply.TransferReply is { Grains.Count: > 0 }
            ? TransferAuditText("export", export.Kind)
            : null;

    /// <summary>Marks a request with what its caller may not do or see. A grain's code may call for a reader, so its own marks stay.</summary>
    public static void RestrictToRole(AccessRole role, LinkMessage question)
    {
        // Sends, dead letters and exceptions name other grains and hold stack traces.
        question.RepairRequest?.Inspect?.Restricted |= role < AccessRole.Operator;

        // Collections can hold redacted fields.
        question.RepairRequest?.ReadCollection?.Restricted |= role < AccessRole.Operator;
        question.TransferRequest?.Restricted |= role < AccessRole.Operator;

        // The state of a workflow holds the messages of its exceptions. A query is immutable, and its caller may use it again.
        question.RepairRequest?.Inspect?.ForReader |= role < AccessRole.Writer;
        if (role < AccessRole.Writer && question.GrainQueryRequest is { Query: { } query } page) page.Query = new(query) { ForReader = true };
        if ((question.GrainRequest ?? question.BlockRequest?.Call) is { } request)
            (request.Call ??= new GrainCall()).OnlyReads |= role < AccessRole.Writer;
    }

    /// <summary>
    /// Returns the right for a key-value request. Opening a session needs only the minimum, because each request in it is authorized separately.
    /// </summary>
    static AccessRight Of(KvRequest request) => request.OpCase switch
    {
        KvRequest.OpOneofCase.Get => new(AccessRole.Reader, AccessScope.Keys, request.Get.Key),
        KvRequest.OpOneofCase.Scan => new(AccessRole.Reader, AccessScope.Keys, request.Scan.Range?.Prefix ?? ""),
        KvRequest.OpOneofCase.Watch => new(AccessRole.Reader, AccessScope.Keys, request.Watch.Range?.Prefix ?? ""),
        KvRequest.OpOneofCase.OpenSession => AccessRight.Look,
        KvRequest.OpOneofCase.Put => new(AccessRole.Writer, AccessScope.Keys, request.Put.Key),
        KvRequest.OpOneofCase.Delete => new(AccessRole.Writer, AccessScope.Keys, request.Delete.Key),
        KvRequest.OpOneofCase.Add => new(AccessRole.Writer, AccessScope.Keys, request.Add.Key),
        KvRequest.OpOneofCase.Extend => new(AccessRole.Writer, AccessScope.Keys, request.Extend.Key),
        KvRequest.OpOneofCase.Lease => Of(request.Lease),
        _ => new(AccessRole.Writer, AccessScope.Everything),
    };

    /// <summary>Returns the right for a lease request, which must cover all keys with the lease's prefix.</summary>
    static AccessRight Of(KvLeaseRequest request) => request.OpCase switch
    {
        KvLeaseRequest.OpOneofCase.Grant => new(AccessRole.Writer, AccessScope.Keys, request.Grant.Prefix),
        KvLeaseRequest.OpOneofCase.KeepAlive => new(AccessRole.Writer, AccessScope.Keys, LeaseIds.PrefixOf(request.KeepAlive)),
        KvLeaseRequest.OpOneofCase.Revoke => new(AccessRole.Writer, AccessScope.Keys, LeaseIds.PrefixOf(request.Revoke)),
        KvLeaseRequest.OpOneofCase.Look => new(AccessRole.Reader, AccessScope.Keys, LeaseIds.PrefixOf(request.Look)),
        _ => new(AccessRole.Reader, AccessScope.Everything),
    };

    /// <summary>Returns the right for a step of a transaction. Its end needs only the minimum, because it commits only authorized steps.</summary>
    static AccessRight Of(BlockRequest request) => request switch
    {
        { Call: { } call } => new(AccessRole.Reader, AccessScope.Kinds, call.Kind),
        { Item: { } item } => new(item.Changes.Count == 0 ? AccessRole.Reader : AccessRole.Writer, AccessScope.Everything),
        _ => AccessRight.Look,
    };

    static bool IsRead(TableRequest request) => request.RequestCase
        is TableRequest.RequestOneofCase.Read
        or TableRequest.RequestOneofCase.Range
        or TableRequest.RequestOneofCase.ReadCatalog
        or TableRequest.RequestOneofCase.Stream
        or TableRequest.RequestOneofCase.Look
        or TableRequest.RequestOneofCase.ReadTogether
        or TableRequest.RequestOneofCase.AskTransaction;
}
