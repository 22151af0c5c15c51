using ActorCluster.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Workflows;

/// <summary>
/// One instance of a workflow. Its turns only read and write the journal, and the workflow's code runs outside them, in its <see cref="Runner"/>.
/// Invariant: a stored instance always has one reminder, which wakes it, or deletes it if it has ended or has not started.
/// </summary>
[GrainIndex(nameof(InstanceState.Status), nameof(InstanceState.Version), nameof(InstanceState.HasLongHistory))]
[GrainIndex(nameof(InstanceState.BusinessKey))]
[GrainIndex(nameof(InstanceState.StartedMs))]
partial class WorkflowGrain : ReplicatedGrain<InstanceState>
{
    public static readonly GrainKindOptions KindOptions = new() { Idle = TimeSpan.FromSeconds(20) };

    /// <summary>The time after which another node takes over if this one is lost while it has work in progress.</summary>
    public static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(5);

    /// <summary>Ends a runner's epoch, to distinguish it from one of release 0.4.0, which started steps before it recorded them.</summary>
    public const char RecordsStepsFirst = '+';

    const string ReminderName = "wake";

    /// <summary>The heartbeat of an instance that waits for capacity. Each one is a commit, and a backlog has many such instances.</summary>
    static readonly TimeSpan QueuedHeartbeat = TimeSpan.FromSeconds(30);

    /// <summary>The time for which an instance that has ended stays loaded, so that its caller can read the result.</summary>
    static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(500);

    readonly Runner _runner;
    volatile bool _hasTakenOver;
    volatile bool _mayHaveStopped;
    int _attempts;

    public WorkflowGrain(WorkflowHost host, string name)
    {
        Host = host;
        Name = name;
        Versions = host.VersionsOf(name);
        var entries = new EntryStore(this, GetList<Entry>(EntryStore.ListName));
        Journal = new Journal(this, entries, GetDictionary<string, Entry>("pending"), GetDictionary<string, StopOperations>("stopping"));
        Lifecycle = new Lifecycle(this);
        Inbox = new SignalInbox(this, GetDictionary<string, SignalWorkflow>("signals"));
        Updates = new UpdateStore(
            this, GetDictionary<long, UpdateWorkflow>("requests"), GetDictionary<string, UpdateState>("updates"), GetQueue<string>("finished"));
        Permits = new Permits(this, GetDictionary<string, Entry>("permits"));
        Checkpoints = new Checkpoints(this, GetDictionary<long, Checkpoint>("checkpoints"));
        _runner = new Runner(this);

        var requests = new InstanceRequests(this);
        var messages = new InternalRequests(this);
        var reads = new InstanceReads(this);
        var removal = new Removal(this);
        On<StartWorkflow>(start => requests.Start(start, Versions[^1].Type, isSerialized: false));
        On<StartWithOptions>(start => requests.Start(start, Versions[^1].Type, isSerialized: false));
        On<SignalWorkflow>(requests.Signal);
        On<SignalWithKey>(requests.Signal);
        On<RemoveSignal>(requests.RemoveSignal);
        On<UpdateWorkflow>(requests.Update);
        On<CancelWorkflow>(_ => requests.Cancel());
        On<TerminateWorkflow>(requests.Terminate);
        On<ResumeWorkflow>(_ => requests.Resume());
        On<RestartWorkflow>(requests.Restart);
        On<RetryWorkflow>(retry =>
        {
            if (retry.Ticket is { } ticket) messages.RetryChild(ticket);
            else requests.Retry();
        });
        On<SettleOperation>(messages.Settle);
        On<StopOperations>(messages.Stop);
        On<GrantPermit>(messages.Grant);
        On<ReportAttempt>(messages.Report);
        On<PurgeWorkflow>(removal.Purge);
        On<ExpireWorkflow>(_ => removal.Expire());
        On<ForgetWorkflow>(_ => removal.Forget());
        OnRead<DescribeWorkflow>(reads.DescribeAsync);
        OnRead<ReadHistory>(reads.ReadHistory);
        OnRead<ReadUpdate>(reads.ReadUpdateAsync);
        OnRead<QueryWorkflow>(reads.QueryAsync);
        OnRead<InspectWorkflow>(reads.Inspect);
        foreach (var version in Versions)
        {
            OnMethod<StartWorkflow, Empty>(version.Start, start => requests.Start(start, version.Type, isSerialized: true));
            OnMethod<StartWithOptions, Empty>(version.StartWithOptions, start => requests.Start(start, version.Type, isSerialized: true));
            OnMethod<Empty, Empty>(version.Wake, _ => OnWake());
        }
    }

    public new WorkflowHost Host { get; }

    public string Name { get; }

    public Journal Journal { get; }

    public Lifecycle Lifecycle { get; }

    public new InstanceState State => base.State;

    public new IGrainCaller Grains => base.Grains;

    public SignalInbox Inbox { get; }

    public UpdateStore Updates { get; }

    public Permits Permits { get; }

    public Checkpoints Checkpoints { get; }

    public AttemptClaims Claims { get; } = new();

    public string RunnerEpoch => field ??= $"{Epoch}{RecordsStepsFirst}";

    /// <summary>Gets whether the current call serves a caller with the reader role.</summary>
    public static bool IsForReader => Turn.Current is { IsForReader: true };

    public bool HasReminder => Reminders.Count > 0;

    /// <summary>Gets the time until the reminder is due, or null if there is none or it is overdue.</summary>
    public TimeSpan? UntilReminder => Reminders is [var reminder, ..] && reminder.Due > Now ? reminder.Due - Now : null;

    public long NowMs => Now.ToUnixTimeMilliseconds();

    /// <summary>Gets the versions that this node has, in ascending order.</summary>
    public IReadOnlyList<HostedWorkflow> Versions { get; }

    /// <summary>Gets the code of the instance's version, or null if this node lacks it.</summary>
    public HostedWorkflow? Code => Versions.FirstOrDefault(version => version.Type.Version == State.Version);

    /// <summary>Gets whether an earlier activation ended while it had work in progress.</summary>
    public bool IsInterrupted => State.RunnerEpoch.Length > 0 && State.RunnerEpoch != RunnerEpoch;

    /// <summary>Gets whether this activation has taken over such work. Any thread may read it.</summary>
    public bool HasTakenOver => _hasTakenOver;

    /// <summary>Gets or sets whether a turn of this activation has paused or ended the instance, although it may not have committed.</summary>
    public bool MayHaveStopped { get => _mayHaveStopped; set => _mayHaveStopped = value; }

    public void TakeOver()
    {
        State.RunnerEpoch = RunnerEpoch;
        _hasTakenOver = true;
    }

    public string NewAttemptOwner() => $"{RunnerEpoch}{Interlocked.Increment(ref _attempts)}";

    public bool IsOwnerHere(string owner) => owner.StartsWith(RunnerEpoch, StringComparison.Ordinal);

    /// <summary>Has the runner check the instance after this turn, on a node that has its version.</summary>
    public void Wake()
    {
        if (State.Status != Status.Running) return;
        if (Code is null)
        {
            WakeAt(Now);
            return;
        }

        MarkBusy();
        NotifyRunner();
    }

    /// <summary>Records that this activation has work in progress, which the reminder recovers if it is lost.</summary>
    public void MarkBusy()
    {
        if (State.RunnerEpoch.Length == 0) State.RunnerEpoch = RunnerEpoch;
        WakeBy(Now + (_runner.IsQueued ? QueuedHeartbeat : Heartbeat));
    }

    public void NotifyRunner()
    {
        _runner.NoteRequest();
        RunInBackground(_runner.RunAsync);
    }

    public void WakeBy(DateTimeOffset time)
    {
        if (Reminders is not [var wake] || wake.Due > time) WakeAt(time);
    }

    public void WakeAt(DateTimeOffset time) =>
        RemindAt(ReminderName, time, self => self.CallAsync(WorkflowMethods.Wake(State.Version), Kind, Identity, new Empty()));

    /// <summary>The time is stored with the end, so a later change of the options does not apply to this instance.</summary>
    public void ScheduleExpiry()
    {
        Remind(ReminderName, Host.Options.RetentionOf(Name), new ExpireWorkflow());
        StartTimer(Linger, Timeout.InfiniteTimeSpan, () =>
        {
            if (State.HasEnded) DeactivateOnIdle();
        });
    }

    public void ScheduleForgetting(TimeSpan? after = null) => Remind(ReminderName, after ?? Host.Options.SignalRetention, new ForgetWorkflow());

    public new void DeleteState() => base.DeleteState();

    public new void DeactivateOnIdle() => base.DeactivateOnIdle();

    /// <summary>Lets a read wait briefly for what the runner does, and returns whether the condition holds.</summary>
    public Task<bool> WaitForRunnerAsync(Func<bool> condition)
    {
        // The reminder would keep the caller waiting for seconds after every change of leader. A reader cannot start a timer, and waits for it.
        if (IsInterrupted && Code is not null && !IsForReader) StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, Wake);
        return WaitUntilAsync(condition);
    }

    public void SendToLimit(string identity, IMessage request) => Send(LimitGrain.KindName, identity, request);

    public new void UseStorageReserve() => base.UseStorageReserve();

    /// <summary>Sends a request to an instance, atomically with this turn.</summary>
    public void SendTo(string workflow, string id, IMessage request) => Send(WorkflowType.KindOf(workflow), id, request);

    /// <summary>Starts a child with the request context of this instance.</summary>
    public void StartChild(Child child, StartWorkflow start)
    {
        var started = Journal.At(1);
        foreach (var pair in started.Context) RequestContext.Set(pair.Key, pair.Value);
        start.TraceParent = started.TraceParent;
        Send(to => to.CallAsync(WorkflowMethods.Start(child.Version), WorkflowType.KindOf(child.Workflow), child.Id, start));
    }

    /// <summary>Logs and counts an entry after it has committed.</summary>
    public void Report(Entry entry)
    {
        if (WorkflowTelemetry.IsReported(entry)) AfterCommit(() => Host.Telemetry.Report(Name, Identity, entry));
    }

    public void AfterCommit(Action action) => RunInBackground(_ =>
    {
        action();
        return Task.CompletedTask;
    });

    Empty OnWake()
    {
        if (State.Status == Status.Paused) Lifecycle.ResumeIfCodeChanged();
        else Wake();
        return new Empty();
    }
}

/// <summary>The class under which a service container hosts all versions of a workflow.</summary>
sealed class WorkflowGrain<TWorkflow>(WorkflowHost host) : WorkflowGrain(host, WorkflowType.Of(typeof(TWorkflow)).Name);
