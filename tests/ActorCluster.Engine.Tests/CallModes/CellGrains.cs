using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Grains.Model;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.CallModes;

/// <summary>The protected members that a test uses, in any form of grain.</summary>
interface ICellMembers
{
    IGrainCaller Caller { get; }

    /// <summary>Makes a change that must be committed.</summary>
    void Change();

    void RemindSubject(TimeSpan due);

    void StartSubjectTimer(TimeSpan due);
}

/// <summary>The bodies of a grain's three handlers. They take protobuf messages, which every origin can send.</summary>
sealed class CellHandlers(MethodForm method)
{
    /// <summary>Gets or sets the handler of <see cref="Empty"/>, which has the attribute under test.</summary>
    public Func<ICellMembers, Task> Subject { get; set; } = _ => Task.CompletedTask;

    /// <summary>Gets the scripts that an <see cref="Int32Value"/> runs as a plain call, and a <see cref="UInt32Value"/> as a reentrant one.</summary>
    public List<Func<ICellMembers, Task>> Scripts { get; } = [];

    public Func<Int32Value, Task> PlainOf(ICellMembers grain) => script => Scripts[script.Value](grain);

    public Func<UInt32Value, Task> ReentrantOf(ICellMembers grain) => [Reentrant] (script) => Scripts[(int)script.Value](grain);

    public Func<Empty, Task> SubjectOf(ICellMembers grain) => method switch
    {
        MethodForm.Plain => _ => Subject(grain),
        MethodForm.Reentrant => [Reentrant] (_) => Subject(grain),
        MethodForm.ReadOnly => [ReadOnly] (_) => Subject(grain),
        MethodForm.Transaction => [Transaction] (_) => Subject(grain),
        MethodForm.TransactionCreate => [Transaction(TransactionOption.Create)] (_) => Subject(grain),
        MethodForm.TransactionJoin => [Transaction(TransactionOption.Join)] (_) => Subject(grain),
        _ => throw new NotSupportedException($"No handler has the form {method}."),
    };
}

/// <summary>A durable grain, or a stateless worker if it is registered as one.</summary>
sealed class CellGrain : Grain<Money>, ICellMembers
{
    readonly Func<ICellMembers, Task>? _activate;

    public CellGrain(CellHandlers handlers, bool activatesSubject)
    {
        _activate = activatesSubject ? handlers.Subject : null;
        On(handlers.SubjectOf(this));
        On(handlers.PlainOf(this));
        On(handlers.ReentrantOf(this));
    }

    IGrainCaller ICellMembers.Caller => Grains;

    public void Change() => State.Cents++;

    public void RemindSubject(TimeSpan due) => Remind("subject", due, new Empty());

    public void StartSubjectTimer(TimeSpan due) => StartTimer(due, Timeout.InfiniteTimeSpan, new Empty());

    protected override Task OnActivateAsync(CancellationToken ct) => _activate?.Invoke(this) ?? Task.CompletedTask;
}

sealed class InMemoryCellGrain : InMemoryGrain, ICellMembers
{
    readonly Func<ICellMembers, Task>? _activate;

    public InMemoryCellGrain(CellHandlers handlers, bool activatesSubject)
    {
        _activate = activatesSubject ? handlers.Subject : null;
        On(handlers.SubjectOf(this));
        On(handlers.PlainOf(this));
        On(handlers.ReentrantOf(this));
    }

    IGrainCaller ICellMembers.Caller => Grains;

    public void Change() => Send(to => to.Probe("receiver").Add(1));

    public void RemindSubject(TimeSpan due) => Remind("subject", due, new Empty());

    public void StartSubjectTimer(TimeSpan due) => StartTimer(due, Timeout.InfiniteTimeSpan, new Empty());

    protected override Task OnActivateAsync(CancellationToken ct) => _activate?.Invoke(this) ?? Task.CompletedTask;
}
