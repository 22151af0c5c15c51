using ActorCluster.Membership;
using Proto;
using Proto.Cluster.PubSub;
using Proto.Remote;

namespace ActorCluster;

/// <summary>
/// Follows the processes whose actors subscribe to one <see cref="DurableTopic"/>. A member's process is named by the ID of its actor system instead
/// of its address, because a node that has restarted gives the same PIDs to other actors. A client's address is unique already.
/// </summary>
sealed class SubscriberProcesses(Func<MembershipSnapshot> members)
{
    /// <summary>The clients that a message has not reached since the last check.</summary>
    readonly HashSet<string> _unreached = new(StringComparer.Ordinal);

    /// <summary>The number of consecutive checks that have missed each process.</summary>
    Dictionary<string, int> _misses = new(StringComparer.Ordinal);

    public static bool IsClient(string process) => process.StartsWith(ActorSystem.Client, StringComparison.Ordinal);

    /// <summary>Returns a subscriber whose PID names its process, or null if that is unknown.</summary>
    public SubscriberIdentity? ToStored(SubscriberIdentity subscriber, Proto.MessageHeader headers)
    {
        if (subscriber.Pid is not { } pid) return subscriber;
        var process = IsClient(pid.Address) ? pid.Address : ProcessSubscriptions.OwnerIn(headers) ?? ProcessAt(pid.Address);
        return process is null ? null : new SubscriberIdentity { Pid = PID.FromAddress(process, pid.Id) };
    }

    /// <summary>Returns the address of a process, or null for a member that is not reachable now.</summary>
    public string? AddressOf(string process) => IsClient(process) ? process : MemberOf(process) is { IsActive: true } member ? member.Address : null;

    public void NoteUnreachable(PID target)
    {
        if (IsClient(target.Address)) _unreached.Add(target.Address);
    }

    /// <summary>Counts a check, and returns the processes that have been missing for too long. An unreachable member is not missing.</summary>
    public HashSet<string> FindEnded(IEnumerable<string> processes)
    {
        _misses = processes.Where(process => IsClient(process) ? _unreached.Contains(process) : MemberOf(process) is null)
            .ToDictionary(process => process, process => _misses.GetValueOrDefault(process) + 1, StringComparer.Ordinal);
        _unreached.Clear();
        return [.. _misses.Where(missed => missed.Value >= ProcessSubscriptions.MaxMisses).Select(missed => missed.Key)];
    }

    string? ProcessAt(string address) => members().FindByAddress(address)?.Process.SystemId;

    /// <summary>A member that was removed during a pause joins again with the same process, so the table can list that twice.</summary>
    Member? MemberOf(string process) => members().Members.Values.Where(member => member.Process.SystemId == process).MaxBy(member => member.IsActive);
}
