using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;

namespace ActorCluster.Grains.Hosting;

/// <summary>What a leader keeps for an activation on another node.</summary>
/// <param name="activation">The activation.</param>
/// <param name="log">Commits its turns.</param>
/// <param name="collections">Serves its durable collections, or null if it cannot use any.</param>
sealed class PlacedActivation(Activation activation, LocalGrainLog log, LentCollections? collections)
{
    volatile Attachment? _host;

    public Activation Activation => activation;

    public LocalGrainLog Log => log;

    public LentCollections? Collections => collections;

    /// <summary>Gets or sets the node that has last been asked to run it. Its first turn may commit before that node responds.</summary>
    public Attachment? Host { get => _host; set => _host = value; }

    /// <summary>Gets or sets whether that node continues an in-memory grain of an earlier activation. It can then be the leader's own node.</summary>
    public bool IsAdopted { get; set; }

    /// <summary>Gets whether it is a plain virtual actor.</summary>
    public bool IsPlain => activation.IsPlain;

    /// <summary>Gets or sets the name of a plain actor, which adoptions do not change. Callers send to it directly, and never to its proxy.</summary>
    public string ActorId { get; set; } = "";
}
