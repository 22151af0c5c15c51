using ActorCluster.Grains.Actors;
using Proto;

namespace ActorCluster.Grains.Transactions;

/// <summary>What <see cref="ActivationHolds"/> needs from its actor. All methods run in the mailbox.</summary>
interface IHeldActivation
{
    /// <summary>Gets whether reentrant calls wait to start or to resume.</summary>
    bool HasReadySegments { get; }

    /// <summary>Admits a call that belongs to no transaction.</summary>
    void Admit(IContext context, GrainTurnCall call, ReplyTarget asker);

    /// <summary>Starts a call as a part of a transaction's turn.</summary>
    void Join(IContext context, GrainTurnCall call, GrainTurnCall turn, TransactionScope scope);

    /// <summary>Starts the calls that waited for a transaction's turn, or ends the activation.</summary>
    void Continue(IContext context, TurnOutcome outcome);
}
