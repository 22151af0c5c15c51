namespace ActorCluster.Grains.Turns;

/// <summary>Creates the cancellation tokens of a turn when they are first needed, which for most turns is never. Thread-safe.</summary>
interface ITurnTokens
{
    /// <summary>Gets <see cref="Turn.Deadline"/>.</summary>
    CancellationToken Signal { get; }

    /// <summary>Gets <see cref="Turn.Expired"/>.</summary>
    CancellationToken Expired { get; }

    /// <inheritdoc cref="Calls.ICallingTurn.AwaitedMs"/>
    uint AwaitedMs { get; }

    /// <summary>Notes that the handler blocks while its own code waits to run.</summary>
    void NoteBlocked();
}
