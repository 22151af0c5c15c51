using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Links;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;

namespace ActorCluster.Links;

/// <summary>Handles a one-way message. It runs on the thread that reads the link and must not block.</summary>
delegate void TakeMessage(LinkPeer from, LinkMessage message);

/// <summary>Handles a request and returns its response. It starts on the thread that reads the link and must not block.</summary>
delegate ValueTask<LinkMessage> AnswerQuestion(LinkPeer from, LinkMessage question);

/// <summary>This node's handlers by message content type. They are registered before the first connection and read by all links.</summary>
sealed class LinkHandlers
{
    /// <summary>An exclusive upper bound on the content field numbers.</summary>
    const int Contents = 256;

    readonly TakeMessage?[] _takers = new TakeMessage?[Contents];
    readonly AnswerQuestion?[] _requestHandlers = new AnswerQuestion?[Contents];
    readonly bool[] _forClients = new bool[Contents];

    /// <summary>
    /// Gets or sets the authorizer that requires tokens from clients. If null, any client that reaches the port is served. Set it before the first
    /// connection.
    /// </summary>
    public ClientQuestions? Clients { get; set; }

    /// <summary>Gets or sets the audit log for the actions of clients while no tokens are required.</summary>
    public Action<AuditEntry>? AnonymousAudit { get; set; }

    /// <summary>Registers <paramref name="take"/> for one-way messages of a content type. Clients may not send them.</summary>
    public void Take(Content content, TakeMessage take) => Volatile.Write(ref _takers[(int)content], take);

    /// <summary>Registers <paramref name="answer"/> for requests of a content type.</summary>
    /// <param name="content">The request's content type.</param>
    /// <param name="answer">The handler.</param>
    /// <param name="forClients">Whether clients may send the request too. If so, the request and its response belong in v1/stream.proto.</param>
    public void Answer(Content content, AnswerQuestion answer, bool forClients = false)
    {
        _forClients[(int)content] = forClients;
        Volatile.Write(ref _requestHandlers[(int)content], answer);
    }

    internal void Deliver(LinkPeer from, LinkMessage message)
    {
        if (from.IsNode) Volatile.Read(ref _takers[(int)message.ContentCase])?.Invoke(from, message);
    }

    internal ValueTask<LinkMessage> AnswerAsync(LinkPeer from, LinkMessage question)
    {
        var content = (int)question.ContentCase;
        if (Volatile.Read(ref _requestHandlers[content]) is not { } answer)
            return Refuse(ErrorCode.NotAMember, $"this node does not handle {question.ContentCase} yet");
        var isOffered = from.IsNode || _forClients[content] || (from.IsApplication && QuestionRights.IsForHosts(question));
        if (!isOffered) return Refuse(ErrorCode.InvalidArgument, $"{question.ContentCase} is for nodes only");
        if (!from.IsNode && Clients is not null) return Clients.AnswerAsync(from, question, answer);
        CallerBinding.Apply(question, Clients is null ? Principals.None : Principals.Node);
        return !from.IsNode && RequestAudit.Covers(question) ? AuditAsync(from, question, answer) : answer(from, question);
    }

    async ValueTask<LinkMessage> AuditAsync(LinkPeer from, LinkMessage question, AnswerQuestion answer)
    {
        var reply = await answer(from, question).ConfigureAwait(false);
        if (RequestAudit.EntryOf(question, reply) is { } entry) AnonymousAudit?.Invoke(new(entry) { From = from.Caller?.ToString() ?? "" });
        return reply;
    }

    static ValueTask<LinkMessage> Refuse(ErrorCode code, string why) =>
        ValueTask.FromResult(new LinkMessage { Failure = new Failure { Outcome = OutcomeKind.NotExecuted, Code = code, Message = why } });
}
