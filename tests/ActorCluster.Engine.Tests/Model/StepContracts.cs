namespace ActorCluster.Engine.Tests.Model;

/// <summary>Each method runs the body of a step and returns its observations.</summary>
interface ISteps : IGrain
{
    Task<Observation[]> Plain(Step call);

    Task<Observation[]> Synchronous(Step call);

    [ReadOnly]
    Task<Observation[]> View(Step call);

    [OneWay]
    Task Notify(Step call);
}

interface ITransactionSteps : IGrain
{
    [Transaction]
    Task<Observation[]> Transact(Step call);
}

interface IReentrantSteps : IGrain
{
    [Reentrant]
    Task<Observation[]> Interleave(Step call);
}

interface IGuardedSteps : IGrain
{
    Task<Observation[]> Guarded(Step call);
}

/// <summary>Only one class implements this interface, so a reference needs no kind.</summary>
interface IJournaledSteps : IGrain;

sealed record PlainEvent(Step Call);

sealed record TransactionEvent(Step Call);
