using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links.Access;

/// <summary>Builds the audit log entry for a client's request from its reply, so that only a success is recorded as done. Deterministic.</summary>
static class RequestAudit
{
    const int MaxOutcomeLength = 200;

    /// <summary>Returns whether a request may need an entry, unless it is an export.</summary>
    public static bool Covers(LinkMessage question) => TopicAudit.Covers(question) || QuestionRights.Deed(question) is not null;

    /// <summary>Returns the entry without its caller, or null if the request is not audited.</summary>
    public static AuditEntry? EntryOf(LinkMessage question, LinkMessage reply)
    {
        var action = QuestionRights.Deed(question) ?? QuestionRights.ExportDeed(question, reply);
        if (action is null) return TopicAudit.EntryOf(question, reply);
        var failure = reply.Failure ?? reply.GrainReply?.Failure
            ?? reply.CutReply?.Failure ?? reply.ImportReply?.Failure ?? reply.TransferReply?.Failure ?? reply.DeadLetterReply?.Failure;

        // The caller retries such an attempt, for example at the partition's leader.
        if (failure is { Outcome: OutcomeKind.NotExecuted } && Failures.IsTransient(failure.Code)) return null;
        return new AuditEntry { What = action, Outcome = failure?.Code.ToString() ?? OutcomeOf(question, reply), Once = true };
    }

    static string OutcomeOf(LinkMessage question, LinkMessage reply) => reply.DeadLetterReply is { Found: false }
        ? "not found"
        : AuditText.Shorten(question.TransferRequest?.Write?.RewindOutcome ?? "", MaxOutcomeLength);
}
