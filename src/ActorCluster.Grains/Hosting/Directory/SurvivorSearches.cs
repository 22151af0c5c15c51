using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>Keeps a <see cref="SurvivorSearch"/> for each partition that this node leads. It runs in the host actor.</summary>
sealed class SurvivorSearches(NodeContext node, KindHosts hosts, Attachments attachments)
{
    /// <summary>A dismissal matters only for the moment in which its grain waits for a leader, so old ones can be forgotten.</summary>
    const int MaxDismissed = 4096;

    readonly Dictionary<uint, SurvivorSearch> _searches = [];

    /// <summary>The nodes of the in-memory grains that run elsewhere.</summary>
    readonly Dictionary<Activation, Member> _places = [];

    /// <summary>The in-memory grains that an operator has deactivated, and that their next activation must not continue.</summary>
    readonly HashSet<(string Kind, string Identity)> _dismissed = [];

    /// <inheritdoc cref="SurvivorSearch.AdoptAsync"/>
    public Task<(Member? Host, Failure? Failure)> AdoptAsync(PlacedActivation placed, SurvivorFences stored)
    {
        var (activation, replica) = (placed.Activation, placed.Log.Replica);
        var leader = activation.Epoch with { Activation = 0 };
        if (!_searches.TryGetValue(activation.Partition, out var search) || search.Leader != leader)
        {
            var range = node.State.HashesOf(replica) ?? replica.Place.Range;
            _searches[activation.Partition] = search = new SurvivorSearch(node, hosts, attachments, replica, range, leader);
        }

        return search.AdoptAsync(placed, stored, mayContinue: !_dismissed.Remove((activation.Kind, activation.Identity)));
    }

    /// <inheritdoc cref="SurvivorSearch.HasFencedApplications"/>
    public bool HasFencedApplications(Activation activation) => _searches.GetValueOrDefault(activation.Partition)?.HasFencedApplications == true;

    /// <inheritdoc cref="SurvivorSearch.IsFenced"/>
    public bool IsFenced(Activation activation, Member host) => _searches.GetValueOrDefault(activation.Partition)?.IsFenced(host) == true;

    public void Placed(Activation activation, Member host) => _places[activation] = host;

    /// <param name="activation">An activation that has ended.</param>
    /// <param name="mayLiveOn">Whether its node, if that is another one, may still have it.</param>
    public void Ended(Activation activation, bool mayLiveOn)
    {
        if (!_places.Remove(activation, out var host) || !mayLiveOn) return;
        if (_searches.TryGetValue(activation.Partition, out var search) && search.Leader < activation.Epoch) search.NoteUnconfirmed(activation, host);
    }

    /// <summary>Keeps a grain from being adopted, wherever it waits.</summary>
    public void Dismiss(string kind, string identity)
    {
        if (!(hosts.IsKnown(kind) ? hosts.KeepsSurvivors(kind) : hosts.KeepsPlainSurvivors)) return;
        if (_dismissed.Count == MaxDismissed) _dismissed.Clear();
        _dismissed.Add((kind, identity));
    }

    public void LeadershipEnded(uint partition)
    {
        _searches.Remove(partition);
        _dismissed.Clear();
    }
}
