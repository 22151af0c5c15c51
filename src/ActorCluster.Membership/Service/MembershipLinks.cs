using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Proto;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;
using Failure = ActorCluster.Protocol.Failure;
using GossipMessage = ActorCluster.Protocol.Membership.Gossip;

namespace ActorCluster.Membership;

/// <summary>A probe, or a response to one, that arrived over a link.</summary>
/// <param name="From">The sender's address.</param>
/// <param name="Message">The probe, indirect probe, ack or nack.</param>
sealed record ProbeMail(string From, IMessage Message);

/// <summary>Carries membership messages and requests between nodes over the node's links. This class is thread-safe.</summary>
sealed class MembershipLinks(NodeLinks links, IRootContext root)
{
    /// <summary>The request timeout. It is longer than the coordinator's leader takes to commit a decision or time out.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(6);

    static readonly OneofDescriptor Body = MembershipMessage.Descriptor.Oneofs[0];
    static readonly Dictionary<MessageDescriptor, IFieldAccessor> Fields = Body.Fields.ToDictionary(f => f.MessageType, f => f.Accessor);

    /// <summary>Starts routing incoming messages to the given actors.</summary>
    public void Serve(PID membership, PID probe)
    {
        links.Handlers.Take(Content.Membership, (from, message) =>
        {
            switch (Unwrap(message.Membership))
            {
                case (GossipMessage or FormingMessage) and var said: root.Send(membership, said); break;
                case (Probe or ProbeAck or IndirectProbe or ProbeNack) and var mail: root.Send(probe, new ProbeMail(from.Address, mail)); break;
            }
        });
        links.Handlers.Answer(Content.Membership, (from, question) => AnswerAsync(membership, from, question));
    }

    /// <summary>Sends a one-way message to a node. The message may be lost.</summary>
    public void Send(string address, IMessage message) => links.Send(address, Wrap(message), LinkLane.Urgent);

    /// <summary>Sends a request to a node. The response goes to <paramref name="asker"/>, which must not rely on receiving one.</summary>
    public void Ask(string address, IMessage question, PID asker) => _ = AskAsync(address, question, asker);

    async Task AskAsync(string address, IMessage question, PID asker)
    {
        var answer = await links.AskAsync(address, Wrap(question), Patience, CancellationToken.None, LinkLane.Urgent).ConfigureAwait(false);
        if (answer.Message?.Membership is { } membership && Unwrap(membership) is { } said) root.Send(asker, said);
    }

    async ValueTask<LinkMessage> AnswerAsync(PID membership, LinkPeer from, LinkMessage question)
    {
        var asked = Unwrap(question.Membership);
        switch (asked)
        {
            // A node cannot join on behalf of another, because a newer incarnation in such a request would terminate the running one.
            case JoinRequest join when join.Node?.Address != from.Address: return Refuse($"the join request from {from} is for a different node");
            case JoinRequest or LeaveRequest or RemoveRequest or HistoryRequest: break;
            case Ping:
                // A call also waits in the queue of the thread pool.
                await Task.Yield();
                return Wrap(new Ping());
            default: return Refuse($"{question.Membership.BodyCase} is not a valid request");
        }

        try
        {
            return Wrap(await root.RequestAsync<IMessage>(
                membership, asked, links.Deadlines.After(TimeSpan.FromMilliseconds(question.TimeLeftMs))).ConfigureAwait(false));
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException or DeadLetterException)
        {
            return new LinkMessage
            {
                Failure = new Failure { Outcome = OutcomeKind.Unknown, Code = ErrorCode.DeadlineExceeded, Message = e.Message },
            };
        }
    }

    static LinkMessage Refuse(string why) => new() { Failure = MembershipActor.Refusal(ErrorCode.InvalidArgument, why) };

    static LinkMessage Wrap(IMessage message)
    {
        var wrapped = new MembershipMessage();
        Fields[message.Descriptor].SetValue(wrapped, message);
        return new LinkMessage { Membership = wrapped };
    }

    /// <summary>Returns the message body, or null for a message type from a newer version.</summary>
    static IMessage? Unwrap(MembershipMessage message) => Body.Accessor.GetCaseFieldDescriptor(message)?.Accessor.GetValue(message) as IMessage;
}
