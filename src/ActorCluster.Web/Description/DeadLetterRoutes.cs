using System.ComponentModel;
using ActorCluster.Web.Access;
using ActorCluster.Web.DeadLetters;
using ActorCluster.Web.Routing;
using static ActorCluster.Web.Description.Routes;
using Operation = ActorCluster.Web.DeadLetters.DeadLettersHandler.Operation;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of <see cref="DeadLettersHandler"/>.</summary>
/// <remarks>A dead letter can show the arguments and stack traces of any kind, so it requires an operator. The summary has only counts.</remarks>
static class DeadLetterRoutes
{
    const string Path = DeadLettersHandler.Path;
    const string Rights = "With tokens, it requires an operator.";

    static readonly RouteGroup Letters = new("Dead letters", 400, 401, 403, 503, 504);

    public static HttpResource[] Declare() =>
    [
        new HttpResource(Letters, HttpRights.Operator, Path, Path + "/")
            .Get("ListDeadLetters", Run(Operation.List), signature => signature((
                    [Description("Lists only the letters for this receiving kind.")] string? kind,
                    [Description("The `next` of the previous page.")] string? after,
                    [Description("The page size, from 1 to 1000. The default is 100.")] int? limit,
                    [AsParameters] Timed timed) => Returns<DeadLetterPageView>())
                .Is("Lists dead letters, without their arguments and stack traces", Rights)),

        new HttpResource(Letters, HttpRights.AnyToken, Path + "/summary")
            .Get("GetDeadLetterSummary", Run(Operation.Summarize), signature =>
                signature(([AsParameters] Timed timed) => Returns<DeliverySummaryView>())
                    .Is("Counts the dead letters and delayed deliveries of the whole cluster", "Any token may read it.")),

        new HttpResource(Letters, HttpRights.Operator, Path + "/{id}")
            .Get("GetDeadLetter", Run(Operation.Get), signature =>
                signature((string id, [AsParameters] Timed timed) => Returns<DeadLetterView>())
                    .Is("Returns a dead letter with its arguments and its last exception", Rights).Fails(404))
            .Delete("DiscardDeadLetter", Run(Operation.Discard), signature =>
                signature((string id, [AsParameters] Timed timed) => Returns<DeadLetterResultView>())
                    .Is("Deletes a dead letter permanently", Rights).Fails(404)),

        // The handler rejects an empty ID as it does any other invalid ID.
        new HttpResource(Letters, HttpRights.Operator, Path + "/{id}/retry", Path + "//retry")
            .Post("RetryDeadLetter", Run(Operation.Retry), signature =>
                signature((string id, [AsParameters] Timed timed) => Returns<DeadLetterResultView>())
                    .Is("Removes a dead letter from the queue and delivers it again", Rights).Fails(404)),

        new HttpResource(Letters, HttpRights.Operator, Path + "/{*unknown}"),
    ];

    static RouteHandler Run(Operation operation) =>
        (api, request) => api.DeadLetters.HandleAsync(request.Http, operation, request.Argument.ToString(), request.Caller);
}
