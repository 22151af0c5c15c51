using Proto.Mailbox;

namespace ActorCluster.Grains.Execution;

/// <summary>The mailbox of an activation, with the queues that show whether a message may bypass it.</summary>
readonly struct ActivationMailbox
{
    readonly SmallQueue _system = new();
    readonly SmallQueue _user = new();

    public ActivationMailbox() => Mailbox = new DefaultMailbox(_system, _user);

    public DefaultMailbox Mailbox { get; }

    /// <summary>
    /// Gets whether all messages that were sent before this call have been handled. The queues are read first, because the mailbox is busy before
    /// it takes a message from them.
    /// </summary>
    public bool IsIdle => !_user.HasMessages && !_system.HasMessages && Mailbox.Status == 0;
}
