using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls.Tests;

/// <summary>How an attempt ends.</summary>
enum Answer
{
    /// <summary>The request is executed, or its stored reply is reused, and the reply is sent.</summary>
    Reply,

    /// <summary>The request is executed, but the reply is lost.</summary>
    LoseReply,
    NotLeader,

    /// <summary>The node names the leader.</summary>
    Redirect,
    NotAMember,
    Overloaded,

    /// <summary>The request is rejected for a reason that the caller can fix.</summary>
    TableUnknown,

    /// <summary>A handler fails because one of its own calls timed out.</summary>
    HandlerMissesDeadline,

    /// <summary>The partition does not know the session.</summary>
    SessionExpired,

    /// <summary>No reply arrives.</summary>
    Silence,
}

/// <summary>An in-process partition that counts puts, keeps sessions as a real one does, and ends each attempt as the test's script says.</summary>
sealed class ScriptedPartition : ILeaders, IAsyncDisposable
{
    const string Here = "here:1";

    readonly Queue<Answer> _script = new();
    readonly Dictionary<(ulong Session, ulong Sequence), ulong> _replies = [];
    readonly NodeLinks _links = new(new LinkOptions(), TimeProvider.System);
    readonly CancellationTokenSource _scriptEnded = new();
    ulong _sessions;

    public ScriptedPartition(CallOptions? options = null, params Answer[] answers)
    {
        foreach (var answer in answers) _script.Enqueue(answer);
        _links.IntroduceAs(Here, "test");
        _links.Handlers.Answer(LinkMessage.ContentOneofCase.KvRequest, (_, question) => AnswerAsync(question.KvRequest));
        Caller = new PartitionCaller(
            _links,
            this,
            options ?? new CallOptions { RequestTimeout = TimeSpan.FromSeconds(60), AttemptTimeout = TimeSpan.FromSeconds(60) },
            TimeProvider.System,
            () => 0.5);
    }

    public PartitionCaller Caller { get; }

    public ulong Puts { get; private set; }

    /// <summary>Every put that arrived, as session/sequence/lowest pending.</summary>
    public List<string> Attempts { get; } = [];

    /// <summary>The leader, or null if there is none.</summary>
    public string? Leader { get; set; } = Here;

    public TaskCompletionSource AskedInVain { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource LeaderHeard { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task<(ulong Version, Failure? Failure)> PutAsync(CancellationToken ct = default)
    {
        var (answer, failure) = await Caller.CallAsync(PartitionRequest.Of("k", new KvRequest { Put = new KvPut { Key = "k" } }), ct);
        return (answer?.KvReply.Version ?? 0, failure);
    }

    /// <summary>A put that reacts to <see cref="Answer.TableUnknown"/> by sending another put with session 0.</summary>
    public async Task<Failure?> PutWithRemedyAsync()
    {
        var remedy =
            PartitionRequest.Of("r", new KvRequest { Put = new KvPut { Key = "r" }, Session = new SessionRef() }) with { Effect = Effect.Harmless };
        var put = PartitionRequest.Of("k", new KvRequest { Put = new KvPut { Key = "k" } });
        return (await Caller.CallAsync(put with { Remedy = refusal => refusal.Code == ErrorCode.TableUnknown ? [remedy] : null }, default)).Failure;
    }

    /// <summary>A put whose deadline passes during the last scripted attempt.</summary>
    public async Task<Failure> PutUntilScriptEndsAsync() => (await PutAsync(_scriptEnded.Token)).Failure!;

    public ValueTask<(uint Partition, Failure? Failure)> FindAsync(string key, CancellationToken ct) => ValueTask.FromResult((1u, (Failure?)null));

    public string? Whom(uint partition, bool isRead, int attempt)
    {
        if (Leader is null) AskedInVain.TrySetResult();
        return Leader;
    }

    public void Refused(uint partition, string address, Failure failure) => Leader = failure.LeaderAddress.Length > 0
        ? failure.LeaderAddress
        : Leader;

    public Task HearAsync(uint partition) => LeaderHeard.Task;

    public ValueTask DisposeAsync() => _links.DisposeAsync();

    async ValueTask<LinkMessage> AnswerAsync(KvRequest request)
    {
        if (request.OpCase == KvRequest.OpOneofCase.OpenSession) return Reply(new KvReply { SessionId = ++_sessions * 100 });
        var session = request.Session;
        Attempts.Add($"{session.SessionId}/{session.Sequence}/{session.LowestPending}");
        if (_script.Count == 1) _scriptEnded.Cancel();
        switch (_script.TryDequeue(out var scripted) ? scripted : Answer.Reply)
        {
            case Answer.LoseReply:
                Execute(session);
                return new LinkMessage { Failure = Failures.Unknown(ErrorCode.NotLeader, "the connection broke") };
            case Answer.NotLeader: return Refuse(ErrorCode.NotLeader, OutcomeKind.NotExecuted);
            case Answer.Redirect:
                var redirect = new Failure(Failures.NotExecuted(ErrorCode.NotLeader, "another node leads")) { LeaderAddress = Here };
                return Reply(new KvReply { Failure = redirect });
            case Answer.NotAMember: return Refuse(ErrorCode.NotAMember, OutcomeKind.NotExecuted);
            case Answer.Overloaded: return Refuse(ErrorCode.Overloaded, OutcomeKind.NotExecuted);
            case Answer.TableUnknown: return Refuse(ErrorCode.TableUnknown, OutcomeKind.NotExecuted);
            case Answer.HandlerMissesDeadline: return Refuse(ErrorCode.GrainFailed, OutcomeKind.NotExecuted, ErrorCode.DeadlineExceeded);
            case Answer.SessionExpired: return Refuse(ErrorCode.SessionExpired, OutcomeKind.Unknown);
            case Answer.Silence: return await new TaskCompletionSource<LinkMessage>().Task;
            default:
                await Task.Yield();
                return Reply(new KvReply { Version = Execute(session) });
        }
    }

    ulong Execute(SessionRef session)
    {
        var number = (session.SessionId, session.Sequence);
        if (!_replies.TryGetValue(number, out var version)) _replies[number] = version = ++Puts;
        return version;
    }

    static LinkMessage Refuse(ErrorCode code, OutcomeKind outcome, ErrorCode cause = ErrorCode.None) =>
        Reply(new KvReply { Failure = new Failure { Code = code, Outcome = outcome, Cause = cause, Message = "as the test wants" } });

    static LinkMessage Reply(KvReply reply) => new() { KvReply = reply };
}
