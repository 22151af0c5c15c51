using System.Diagnostics;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>
/// Traces a grain call from the caller to the reply, with the activity source <c>ActorCluster.Grains</c> and W3C Trace Context propagation. It costs
/// almost nothing without a listener.
/// </summary>
static class GrainTracing
{
    static readonly ActivitySource Source = new("ActorCluster.Grains");

    /// <summary>Gets whether calls may get spans of their own.</summary>
    public static bool IsEnabled => Source.HasListeners();

    /// <summary>Starts the caller's span of a call.</summary>
    public static Activity? Call(string kind, string identity, string method) =>
        IsTraced(kind, method) ? Tag(Source.StartActivity($"call {kind}", ActivityKind.Client), kind, identity, method) : null;

    /// <summary>Starts the span of a grain's turn on the hosting node, without making it the current activity.</summary>
    public static Activity? Turn(string kind, string identity, string method, GrainCall? call)
    {
        if (!IsTraced(kind, method)) return null;
        var before = Activity.Current;
        Activity.Current = null;
        var activity = Source.StartActivity($"turn {kind}", ActivityKind.Server, Read(call?.TraceParent, call?.TraceState));
        Activity.Current = before;
        return Tag(activity, kind, identity, method);
    }

    /// <summary>Starts the span of a turn's commit, as a child of the turn's span.</summary>
    public static Activity? Commit() => Source.HasListeners() ? Source.StartActivity("commit") : null;

    /// <summary>
    /// Starts the span of a message or a reminder that a turn caused and that runs after it. The span begins a new trace, which is linked to the
    /// turn's trace.
    /// </summary>
    /// <param name="what">The name of the operation.</param>
    /// <param name="kind">The kind of the receiving grain.</param>
    /// <param name="identity">The identity of the receiving grain.</param>
    /// <param name="method">The method or message type.</param>
    /// <param name="cause">The trace parent of the turn, or empty if the turn was not traced.</param>
    public static Activity? Later(string what, string kind, string identity, string method, string cause)
    {
        if (cause.Length == 0 || !Source.HasListeners()) return null;
        var sent = Read(cause, null);
        if (sent == default) return null;
        Activity.Current = null;
        return Tag(
            Source.StartActivity($"{what} {kind}", ActivityKind.Producer, default(ActivityContext), links: [new(sent)]), kind, identity, method);
    }

    /// <summary>Continues the trace of an HTTP or gRPC call that another node has forwarded.</summary>
    public static Activity? Forwarded(ActivityContext parent) => Source.StartActivity("forwarded call", ActivityKind.Server, parent);

    /// <summary>Adds the current trace context, if any, to each attempt of a call.</summary>
    /// <param name="add">Adds other fields to the envelope.</param>
    public static Action<GrainCall>? Inject(Action<GrainCall>? add)
    {
        if (Activity.Current is not { IdFormat: ActivityIdFormat.W3C, Id: { } id } activity) return add;
        var state = activity.TraceStateString;
        return call =>
        {
            add?.Invoke(call);
            call.TraceParent = id;
            if (state is not null) call.TraceState = state;
        };
    }

    /// <summary>The trace parent to store with a message, or empty if the current activity is not recorded.</summary>
    public static string Sent => Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C, Id: { } id } ? id : "";

    /// <summary>Records the outcome on a span and stops it.</summary>
    public static void End(this Activity activity, Failure? failure)
    {
        if (failure is not null)
        {
            activity.SetTag("error.type", failure.Code.ToString());
            activity.SetStatus(ActivityStatusCode.Error, failure.Message);
        }

        activity.Stop();
    }

    static bool IsTraced(string kind, string method) => Source.HasListeners() && !BackplaneCalls.IsPoll(kind, method);

    static ActivityContext Read(string? parent, string? state) =>
        !string.IsNullOrEmpty(parent) && ActivityContext.TryParse(parent, string.IsNullOrEmpty(state) ? null : state, isRemote: true, out var context)
            ? context
            : default;

    static Activity? Tag(Activity? activity, string kind, string identity, string method) =>
        activity?.SetTag("grain.kind", kind).SetTag("grain.identity", identity).SetTag("rpc.method", method);
}
