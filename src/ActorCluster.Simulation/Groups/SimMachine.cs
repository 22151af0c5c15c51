using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Simulation.Histories;
using Google.Protobuf;

namespace ActorCluster.Simulation.Groups;

/// <summary>
/// The state machine of a simulated replica. It wraps the real <see cref="PartitionStateMachine"/>, and adds a part for counters and the injectable
/// state machine faults.
/// </summary>
sealed class SimMachine(InjectedFault fault) : IStateMachine
{
    readonly PartitionStateMachine _inner = new(0, new CounterPart());

    public ulong AppliedIndex => _inner.AppliedIndex;

    public ulong AppliedTerm => _inner.AppliedTerm;

    public object? Apply(Entry entry)
    {
        if (fault == InjectedFault.NoSessionDeduplication && entry.Kind == EntryKind.Command)
        {
            var command = PartitionCommand.Parser.ParseFrom(entry.Payload);
            if (command.Session is not null)
            {
                command.Session = null;
                entry = new Entry(entry) { Payload = command.ToByteString() };
            }
        }

        if (fault == InjectedFault.StateGoesWrong && entry.Index % 10 == 0 && entry.Kind == EntryKind.Command)
        {
            var command = PartitionCommand.Parser.ParseFrom(entry.Payload);
            if (command.Put is { } put) put.Value = ByteString.CopyFromUtf8("a flipped bit");
            entry = new Entry(entry) { Payload = command.ToByteString() };
        }

        return _inner.Apply(entry);
    }

    public IStateSnapshot Capture() => _inner.Capture();

    public Action Prepare(Stream snapshot) => _inner.Prepare(fault == InjectedFault.SnapshotWithoutSessions ? ForgetReplies(snapshot) : snapshot);

    /// <summary>The result of a write whose precondition failed. Another attempt of that write may have succeeded.</summary>
    public const string Refused = "false";

    /// <summary>
    /// Returns whether a key is in the half that exercises the keyspace's own operations: counters that are stored as values, and compare-and-set.
    /// </summary>
    public static bool UsesKeys(string key) => (key[1] & 1) == 1;

    public string? Get(string key) =>
        key.StartsWith('c') && !UsesKeys(key) ? _inner.Part<CounterPart>().Get(key) :
        _inner.Store.TryGet(key, out var entry) ? entry.Value.ToStringUtf8() : null;

    /// <summary>Encodes a client's request as a command. A Get is not a command.</summary>
    public static ByteString Encode(ClientRequest request)
    {
        var session = request.Session == 0 ? null : new SessionRef
        {
            SessionId = request.Session,
            Sequence = request.Sequence,
            LowestPending = request.Sequence,
        };
        if (request.OpensSession)
            return Commands.Of(new KvRequest { OpenSession = new OpenSession { Owner = (ulong)request.Client } }, null, 0);
        return request.Kind switch
        {
            OperationKind.Put => Commands.Of(
                new KvRequest { Put = new KvPut { Key = request.Key, Value = ByteString.CopyFromUtf8(request.Argument) } }, session, 0),
            OperationKind.Delete => Commands.Of(new KvRequest { Delete = new KvDelete { Key = request.Key } }, session, 0),
            OperationKind.Add when UsesKeys(request.Key) => Commands.Of(
                new KvRequest { Add = new KvAdd { Key = request.Key, Amount = long.Parse(request.Argument!, CultureInfo.InvariantCulture) } },
                session,
                0),
            OperationKind.CompareAndSet =>
                Commands.Of(new KvRequest { Put = Exchange(request.Key, RegisterModel.ReadExchange(request.Argument!)) }, session, 0),
            OperationKind.Add => Commands.Of(
                CounterPart.PartName, CounterPart.Payload(request.Key, request.Argument!), session, StableHash.Of(request.Key + request.Argument), 0),
            _ => throw new ArgumentOutOfRangeException(nameof(request), request.Kind, "not a command"),
        };
    }

    /// <summary>Converts the result of an applied command to the client's response.</summary>
    public static ClientReply Decode(ClientRequest request, object? applied)
    {
        var reply = (CommandReply)applied!;
        if (reply.Failure?.Code == ErrorCode.PreconditionFailed) return new ClientReply(request, OperationOutcome.Ok, Refused, 0);
        if (reply.Failure is { } failure)
            return new ClientReply(
                request, failure.Outcome == OutcomeKind.NotExecuted ? OperationOutcome.NotExecuted : OperationOutcome.Unknown, null, 0);
        var result = request switch
        {
            { OpensSession: true } => null,
            { Kind: OperationKind.Delete } => reply.Found ? "true" : "false",
            { Kind: OperationKind.Add } => UsesKeys(request.Key)
                ? reply.Number.ToString(CultureInfo.InvariantCulture)
                : reply.PartReply.ToStringUtf8(),
            { Kind: OperationKind.CompareAndSet } => "true",
            _ => null,
        };
        return new ClientReply(request, OperationOutcome.Ok, result, reply.SessionId);
    }

    static KvPut Exchange(string key, (string? Expected, string Value) exchange) => new()
    {
        Key = key,
        Value = ByteString.CopyFromUtf8(exchange.Value),
        Condition = exchange.Expected is { } expected
            ? new KvCondition { ValueSha256 = ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(expected))) }
            : new KvCondition { NoneMatch = new KvVersions { Any = true } },
    };

    static MemoryStream ForgetReplies(Stream snapshot)
    {
        var output = new MemoryStream();
        PartitionSnapshot chunk;
        do
        {
            chunk = PartitionSnapshot.Parser.ParseDelimitedFrom(snapshot);
            foreach (var session in chunk.Sessions) session.Replies.Clear();
            chunk.WriteDelimitedTo(output);
        }
        while (!chunk.End);

        output.Position = 0;
        return output;
    }
}

/// <summary>A request of a simulated client. A session of 0 means that it has none.</summary>
sealed record ClientRequest(
    int Client,
    ulong Operation,
    int Attempt,
    GroupId Group,
    string Key,
    OperationKind Kind,
    string? Argument,
    bool OpensSession,
    ulong Session,
    ulong Sequence)
{
    public CallerProof Proof { get; init; }
}

/// <summary>The outcome of a request at the node that received it.</summary>
sealed record ClientReply(ClientRequest Request, OperationOutcome Outcome, string? Result, ulong OpenedSession)
{
    /// <summary>Gets what the client must verify before it uses the result of a read, or null.</summary>
    public ReadCondition? Condition { get; init; }
}
