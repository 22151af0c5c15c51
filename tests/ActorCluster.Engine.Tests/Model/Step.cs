namespace ActorCluster.Engine.Tests.Model;

/// <summary>
/// A node of a program. A program's root runs on a client. Every change appends the step's ID, its mark, to a list of
/// the current grain, so the lists show which changes took effect, how often and in which order.
/// </summary>
sealed record Step(Op Op, Step[] Body)
{
    public int Id { get; init; }

    /// <summary>Gets the number that keeps the grains of this program apart from others in the same cluster.</summary>
    public int Tenant { get; init; }

    public Store Store { get; init; }

    public Target Target { get; init; }

    public Method Method { get; init; }

    public Origin Origin { get; init; }

    public Argument Argument { get; init; }

    /// <summary>Gets the value of <see cref="Argument"/>, which the calling handler sets.</summary>
    public string? Value { get; init; }

    /// <summary>Gets for how long the callee rejects the call as <c>Overloaded</c>, from the time of the message above it.</summary>
    public int BusyMs { get; init; }

    /// <summary>Gets how long the caller waits after the call has returned.</summary>
    public int PauseMs { get; init; }
}

enum Op
{
    /// <summary>Adds a list to the reply.</summary>
    Read,

    /// <summary>Appends the mark.</summary>
    Write,

    /// <summary>Copies a list, runs the body, and overwrites the list with the copy and the mark.</summary>
    Update,

    /// <summary>Keeps a reference to a list across a delay, appends the mark, and stores the list again.</summary>
    Mutate,

    /// <summary>Makes the state large.</summary>
    Pad,

    Delay,
    Throw,

    /// <summary>Runs the body, catches its exception, and reports in the reply whether there was one.</summary>
    Try,

    /// <summary>Starts all steps of the body and waits for all of them.</summary>
    Parallel,

    /// <summary>Runs the body in <see cref="IGrainCaller.RunTransactionAsync"/>.</summary>
    Block,

    /// <summary>Runs the body in a method of the target.</summary>
    Call,

    /// <summary>Makes a call that the caller's own process rejects.</summary>
    InvalidCall,

    /// <summary>Calls <c>KeepChanges</c>.</summary>
    Keep,

    /// <summary>Calls <c>DeactivateOnIdle</c>, which must not change any result.</summary>
    Deactivate,

    /// <summary>Calls <c>DelayDeactivation</c> without a time limit.</summary>
    StayActive,

    /// <summary>Runs the body with the step's ID in the request context.</summary>
    SetContext,

    /// <summary>Adds the ID in the request context to the reply.</summary>
    ReadContext,
}

enum Store { State, Rows }

/// <summary>The declaration of a handler. Filters reject <see cref="Guarded"/>, which is otherwise plain.</summary>
enum Method { Plain, Synchronous, ReadOnly, Transaction, Reentrant, Guarded }

/// <summary>How a call is made. The forms with "Once" make it twice with the same idempotency key.</summary>
enum Origin { Await, AwaitOnce, Send, SendOnce, Reminder, Event, KeyedEvent, Timer, DelegateTimer, OneWay, Discard }

/// <summary>What a handler passes to a call in addition to its steps. Only <see cref="Unstable"/> differs between the runs of the handler.</summary>
enum Argument { None, RequestedAt, NewGuid, Unstable }

enum Form
{
    Json, Unbatched, Batched, Service, EventSourced, Journaled, InMemory, Reentrant, Worker, Filtered, OwnFilter, Placed, ShortLived,
    InitOnlyState, PrivateState, PolymorphicState,
}

/// <summary>One of the grains of a program.</summary>
readonly record struct Target(int Number, Form Form, bool IsLarge)
{
    public override string ToString() => $"{(IsLarge ? "Large" : "")}{Form}{Number}";
}

/// <summary>One list of marks.</summary>
readonly record struct Cell(Target Grain, Store Store)
{
    public override string ToString() => $"{Grain}.{Store}";
}

/// <summary>The marks that a <see cref="Op.Read"/> saw, or the error that a <see cref="Op.Try"/> caught.</summary>
sealed record Observation(int Step, int[] Marks, string? Error = null);
