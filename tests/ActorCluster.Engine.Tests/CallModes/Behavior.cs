namespace ActorCluster.Engine.Tests.CallModes;

/// <summary>What an application can observe about a call. A plain turn shows none of these.</summary>
[Flags]
enum Behavior
{
    None = 0,

    /// <summary>It starts while a writing call awaits.</summary>
    OvertakesWriter = 1,

    /// <summary>A writing call runs while it awaits.</summary>
    Yields = 2,

    /// <summary>It yields if a reentrant call is in progress.</summary>
    YieldsAmongReentrantCalls = 4,

    /// <summary>It yields among reentrant calls even after it has made a change.</summary>
    YieldsAfterChange = 8,

    /// <summary>Its change to another grain is undone if it throws.</summary>
    RollsBack = 16,

    /// <summary>Its change to another grain is undone if its caller throws afterward.</summary>
    RollsBackWithCaller = 32,
}
