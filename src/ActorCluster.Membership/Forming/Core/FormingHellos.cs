using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Sends hello messages to the seeds and to every discovered node, and identifies the nodes that respond. It also schedules the next hello.
/// </summary>
sealed class FormingHellos(
    NodeInfo self,
    FormingSettings settings,
    FormingTiming timing,
    FormingClock clock,
    KnownCluster cluster,
    FormingSeeds seeds,
    FormingContacts contacts,
    FormingRefusals refusals,
    FormingRecord record,
    FormingOutbox outbox)
{
    long _next;

    public void Tick()
    {
        if (clock.Now < _next) return;
        _next = clock.Now + timing.HelloMs;
        foreach (var address in new SortedSet<string>(seeds.Others.Concat(contacts.Addresses), StringComparer.Ordinal)) Send(address, 0, address);
    }

    /// <summary>Asks a member whose gossip has reached this blank node whether its cluster expects this node.</summary>
    public void AskContacting(NodeInfo member) => Send(member.Address, member.Uid, member.Address, wasContacted: true);

    /// <summary>Handles a hello message.</summary>
    /// <returns>True if the sender is a node that this node can form a cluster with.</returns>
    public bool Receive(NodeInfo from, FormingHello hello)
    {
        if (from.Uid == self.Uid)
        {
            seeds.IsSelf(hello.Called); // The seed is another address of this node.
            if (MemberRules.AreCopies(from, self)) refusals.MeetCopy(from);
            return false;
        }

        if (hello.Answer) seeds.Heard(hello.Called);
        seeds.Heard(from.Address);
        if (!cluster.IsBlank)
        {
            AnswerAsMember(from, hello);
            return false;
        }

        if (hello.ClusterId.Length > 0)
        {
            cluster.Find();
            if (settings.Expect == 1 && seeds.IsSelfFirst) refusals.MeetCluster(from, hello.ClusterId);
            contacts.Remove(from.Uid);
            outbox.Add(new ClusterFound(hello.ClusterId, from.Address));
            return false;
        }

        if (!hello.Answer) Answer(from, hello);
        if (Difference(hello.Settings) is { } difference)
        {
            contacts.Remove(from.Uid);
            refusals.Refuse(from, $"{from.Name} at {from.Address} {difference}: use the same value on all nodes of a cluster");
            return false;
        }

        refusals.Forget(from);
        if (!contacts.Heard(from, hello.Binding)) return false;
        foreach (var other in hello.Known)
        {
            if (other.Uid == self.Uid || other.Address == self.Address || contacts.AreFull) continue;
            if (!contacts.Addresses.Contains(other.Address) && !seeds.Others.Contains(other.Address)) Send(other.Address, other.Uid, other.Address);
        }

        return true;
    }

    /// <summary>Notifies a blank node of the cluster. If that node is an initial member, it receives the chosen value.</summary>
    void AnswerAsMember(NodeInfo from, FormingHello hello)
    {
        if (hello.ClusterId.Length > 0)
        {
            if (!string.Equals(hello.ClusterId, cluster.Id, StringComparison.Ordinal))
                refusals.Refuse(from, $"{from.Name} at {from.Address} belongs to cluster '{hello.ClusterId}', this node to cluster '{cluster.Id}'");
        }
        else if (record.Durable.Formed is { } formed && formed.Members.Any(m => m.Uid == from.Uid))
        {
            outbox.Post(from, new FormingMessage { Chosen = new FormingChosen { Value = formed } });
        }
        else if (!hello.Answer)
        {
            Answer(from, hello);
        }
    }

    void Answer(NodeInfo to, FormingHello hello) => Send(to.Address, to.Uid, hello.Called, isAnswer: true);

    void Send(string address, ulong to, string called, bool isAnswer = false, bool wasContacted = false)
    {
        var hello = new FormingHello
        {
            Settings = settings,
            ClusterId = cluster.Id,
            Answer = isAnswer,
            Binding = record.Durable.Binding,
            Called = called,
            WasContacted = wasContacted,
        };
        if (cluster.IsBlank) hello.Known.Add(contacts.Present.Select(c => c.Node).Take(FormingContacts.Most));
        outbox.Add(new SendForming(address, new FormingMessage { From = self, To = to, Hello = hello }));
    }

    string? Difference(FormingSettings other)
    {
        if (other.Expect != settings.Expect) return Differs("Expect", "--expect", other.Expect, settings.Expect);
        if (other.Partitions != settings.Partitions) return Differs("Partitions", "--partitions", other.Partitions, settings.Partitions);
        return other.ReplicationFactor != settings.ReplicationFactor
            ? Differs("ReplicationFactor", "--replication-factor", other.ReplicationFactor, settings.ReplicationFactor)
            : null;

        static string Differs(string setting, string flag, long theirs, long own) =>
            $"has {flag} {theirs}, this node has {flag} {own} (the setting {setting})";
    }
}
