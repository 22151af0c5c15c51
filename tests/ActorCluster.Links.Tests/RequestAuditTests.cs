using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links.Tests;

public sealed class RequestAuditTests
{
    public static TheoryData<string> Actions => ["backup", "import", "restore", "dead letter"];

    [Theory]
    [MemberData(nameof(Actions))]
    public void Only_an_action_that_has_succeeded_is_done(string action)
    {
        Assert.Equal("", OutcomeOf(action, failure: null));
        Assert.Equal("Refused", OutcomeOf(action, Failures.NotExecuted(ErrorCode.Refused, "the cluster has data")));
        Assert.Equal("DeadlineExceeded", OutcomeOf(action, Failures.Unknown(ErrorCode.DeadlineExceeded, "the commit took too long")));
    }

    [Theory]
    [MemberData(nameof(Actions))]
    public void An_attempt_that_is_redirected_has_no_entry(string action) =>
        Assert.Null(OutcomeOf(action, Failures.NotExecuted(ErrorCode.NotLeader, "another node leads")));

    static string? OutcomeOf(string action, Failure? failure)
    {
        (LinkMessage Question, LinkMessage Reply) exchange = action switch
        {
            "backup" => (new() { CutRequest = new() { Step = Protocol.Backup.CutStep.Begin } }, new() { CutReply = new() { Failure = failure } }),
            "import" => (new() { TransferRequest = new() { Write = new() } }, new() { TransferReply = new() { Failure = failure } }),
            "restore" => (new() { ImportRequest = new() { Releases = true } }, new() { ImportReply = new() { Failure = failure } }),
            _ => (
                new() { DeadLetterRequest = new() { Retry = new string('a', 32) } },
                new() { DeadLetterReply = new() { Failure = failure, Found = failure is null } }),
        };
        return RequestAudit.EntryOf(exchange.Question, exchange.Reply)?.Outcome;
    }
}
