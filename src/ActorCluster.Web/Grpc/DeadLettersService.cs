using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.V1;
using ActorCluster.Web.DeadLetters;
using Grpc.Core;
using DeadLetter = ActorCluster.Protocol.Grains.DeadLetter;
using Service = ActorCluster.Protocol.V1.DeadLetters;

namespace ActorCluster.Web.Grpc;

/// <summary>Lists, inspects, retries and discards dead letters.</summary>
sealed class DeadLettersService(GrpcApi api) : Service.DeadLettersBase
{
    readonly DeadLetterOperations _letters = new(api.Admin);

    public override Task<ListDeadLettersReply> List(ListDeadLettersRequest request, ServerCallContext context) =>
        api.ReadAsync(request, context, async ct =>
        {
            var limit = request.Limit == 0 ? DeadLetterOperations.DefaultPageSize : int.CreateSaturating(request.Limit);
            var page = ResultOf(await _letters.ListAsync(request.Kind, request.After, limit, ct).ConfigureAwait(false));
            return new ListDeadLettersReply { Letters = { page.Letters.Select(InfoOf) }, Next = page.Next };
        });

    public override Task<DeadLetterInfo> Get(GetDeadLetterRequest request, ServerCallContext context) =>
        api.ReadAsync(request, context, async ct => InfoOf(ResultOf(await _letters.GetAsync(request.Id, ct).ConfigureAwait(false))));

    public override Task<RetryDeadLetterReply> Retry(RetryDeadLetterRequest request, ServerCallContext context) =>
        api.WriteAsync(request, context, async (caller, ct) =>
            ResultOf(
                (new RetryDeadLetterReply(), await _letters.RetryAsync(request.Id, caller?.Name ?? "", context.Peer, ct).ConfigureAwait(false))));

    public override Task<DiscardDeadLetterReply> Discard(DiscardDeadLetterRequest request, ServerCallContext context) =>
        api.WriteAsync(request, context, async (caller, ct) =>
            ResultOf(
                (new DiscardDeadLetterReply(), await _letters.DiscardAsync(request.Id, caller?.Name ?? "", context.Peer, ct).ConfigureAwait(false))));

    public override Task<DeadLetterSummary> GetSummary(GetDeadLetterSummaryRequest request, ServerCallContext context) =>
        api.ReadAsync(request, context, async (caller, ct) =>
        {
            var summary = ResultOf(await _letters.SummarizeAsync(ct).ConfigureAwait(false));
            var delayed = (caller?.Filter(summary) ?? summary).Delayed.Select(d => new DelayedGroup
            {
                Reason = d.Reason.ToString(),
                Kind = d.Kind,
                Method = d.MessageType,
                Messages = d.Messages,
                Reminders = d.Reminders,
                SinceMs = d.SinceMs,
            });
            return new DeadLetterSummary
            {
                DeadLetters = summary.DeadLetters,
                DeadLetterBytes = summary.DeadLetterBytes,
                FullQueues = { summary.FullQueues },
                FullBacklogs = { summary.FullBacklogs },
                Delayed = { delayed },
            };
        });

    static T ResultOf<T>((T? Result, Failure? Failure) outcome) where T : class =>
        outcome.Failure is { } failure ? throw GrpcErrors.Of(failure) : outcome.Result!;

    public static DeadLetterInfo InfoOf(DeadLetter letter) => new()
    {
        Id = letter.Id,
        Kind = letter.Kind,
        Identity = letter.Identity,
        Method = letter.MessageType,
        SenderKind = letter.SenderKind,
        SenderIdentity = letter.SenderIdentity,
        Reminder = letter.Reminder,
        DueMs = letter.DueMs,
        Attempts = letter.Attempts,
        FirstFailedMs = letter.FirstFailedMs,
        LastFailedMs = letter.LastFailedMs,
        WasRetried = letter.WasRetried,
        Code = (letter.Failure?.Code ?? ErrorCode.None).ToString(),
        Error = letter.Failure?.Message ?? "",
        ArgumentBytes = letter.MessageBytes,
        TraceParent = letter.TraceParent,
        Arguments = letter.Message,
        ArgumentsJson = letter.MessageJson,
        Exception = letter.Failure?.Exception is { } thrown ? InfoOf(thrown) : null,
    };

    public static ExceptionInfo InfoOf(ExceptionDetail thrown) =>
        new() { Type = thrown.Type, Message = thrown.Message, StackTrace = thrown.StackTrace, Inner = { thrown.Inner.Select(InfoOf) } };
}
