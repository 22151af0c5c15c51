using System.Reflection;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>
/// Intercepts the turns of replicated grains on the node that hosts them. All filters in the service container apply
/// (<c>services.AddSingleton&lt;IIncomingGrainFilter, …&gt;()</c>), and the first one is the outermost. Without a container, use
/// <see cref="GrainKinds.AddFilter(IIncomingGrainFilter)"/>. One instance serves all grains and is called concurrently. Timer and reminder messages
/// bypass filters. A grain class that implements this interface is the innermost filter of its own calls.
/// </summary>
public interface IIncomingGrainFilter
{
    /// <summary>
    /// Returns whether the filter applies to the turns of a kind. By default, it applies to all kinds. The result is cached.
    /// </summary>
    bool Covers(string kind) => true;

    /// <summary>
    /// Passes a call on to its handler, or throws instead. Throw <see cref="GrainRefusedException"/> to reject the call with a reason. If any
    /// exception is thrown, nothing of the turn is committed.
    /// </summary>
    /// <param name="call">The call. <see cref="Turn.Current"/> is its turn.</param>
    /// <param name="next">
    /// Invokes the next filter or the handler, and throws what the handler throws. When it completes, the turn's changes are not committed yet.
    /// </param>
    Task InvokeAsync(IncomingGrainCall call, Func<Task> next);
}

/// <summary>A call that a grain is about to handle.</summary>
public sealed class IncomingGrainCall
{
    readonly GrainRequest _request;

    /// <summary>The bytes of a plain actor message, which has no envelope that holds them.</summary>
    readonly ByteString? _plainMessage;

    object? _argument;

    internal IncomingGrainCall(Turn turn, GrainRequest request)
    {
        Turn = turn;
        _request = request;
        _argument = request.Argument;
        _plainMessage = request.Call is null ? request.Message.ToByteString() : null;
    }

    /// <summary>Gets the grain's kind.</summary>
    public string Kind => Turn.Grain.Kind;

    /// <summary>Gets the grain's identity.</summary>
    public string Identity => Turn.Grain.Identity;

    /// <summary>
    /// Gets <c>/package.Service/Method</c>, or the full name of the message. This is the wire name on this node, even if the caller used an alias or
    /// another namespace, so a filter that authorizes by name cannot be bypassed.
    /// </summary>
    public string Method => Turn.Grain.Find(_request.MessageType)?.Key ?? _request.MessageType;

    /// <summary>
    /// Gets the method of the grain interface, or null for a protobuf message or an event. If several declarations share one implementation,
    /// this is the most derived one, whichever interface the caller used. To authorize a call, use <see cref="GetAttributes"/>.
    /// </summary>
    public MethodInfo? InterfaceMethod => _request.Handler.Declarations.FirstOrDefault();

    /// <summary>Gets the method or lambda of the grain's class that handles the call, or null if the runtime handles it.</summary>
    public MethodInfo? ImplementationMethod => _request.Handler.Implementation;

    /// <summary>Gets the message that was sent. Do not modify it.</summary>
    public object? Message => Argument is IBox box ? box.Content : Argument;

    /// <summary>Gets the calling grain, or null if the caller is a client or a node.</summary>
    public GrainRef? Caller => Turn.Caller;

    /// <summary>Gets the headers that the caller's outgoing filters set.</summary>
    public IReadOnlyDictionary<string, string> Headers => Turn.Headers;

    /// <summary>Gets the turn, which provides its id, start time and deadline.</summary>
    public Turn Turn { get; }

    /// <summary>Gets the reply after the handler has returned. Do not modify it.</summary>
    public object? Reply { get; internal set; }

    /// <summary>
    /// Returns the attributes of the implementation, of the grain's class, and of every declaration of the method and its interface. The caller
    /// cannot avoid one by choosing another interface.
    /// </summary>
    public IEnumerable<TAttribute> GetAttributes<TAttribute>() where TAttribute : Attribute
    {
        var declarations = _request.Handler.Declarations;
        MemberInfo?[] places = [ImplementationMethod, Turn.Grain.GetType(), .. declarations, .. declarations.Select(one => one.DeclaringType)];
        return places.OfType<MemberInfo>().Distinct().SelectMany(place => place.GetCustomAttributes<TAttribute>(inherit: true));
    }

    /// <summary>The argument for the next run of the handler.</summary>
    internal object Argument => _argument ??= _request.Handler.Read(_plainMessage ?? CallSignature.MessageOf(_request.Call!));

    /// <summary>Notes that a failed run may have changed the argument. It is deserialized again only if a filter uses it or retries.</summary>
    internal void DiscardArgument() => _argument = null;
}
