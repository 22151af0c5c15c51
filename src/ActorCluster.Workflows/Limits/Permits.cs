using ActorCluster.Grains;
using static System.FormattableString;

namespace ActorCluster.Workflows;

/// <summary>
/// The permits that the steps of an instance hold or await. Only turns use it.
/// Invariant: a permit lasts until its attempt has a result or the instance stops running, and the same commit releases it.
/// </summary>
/// <param name="grain">The instance.</param>
/// <param name="rows">The request of each permit, by its operation. Its type becomes PERMIT_GRANTED with the grant.</param>
sealed class Permits(WorkflowGrain grain, DurableDictionary<string, Entry> rows)
{
    InstanceState State => grain.State;

    public void Request(Entry request)
    {
        rows.Add(KeyOf(request.Operation, request.Position), request.Clone());
        State.Permits++;
        var rule = request.Limit.Clone();
        grain.SendToLimit(LimitGrain.IdentityOf(rule), new AcquirePermit { Permit = PermitOf(request), Rule = rule });
    }

    /// <summary>Records a grant unless it is known, and returns whether a step needs it.</summary>
    public bool Accept(Ticket ticket)
    {
        if (State.Permits == 0 || ticket.RunId != State.RunId || ticket.Position > State.Entries) return false;
        if (!rows.TryGetValue(KeyOf(grain.Journal.At(ticket.Position).Operation, ticket.Position), out var request)) return false;
        if (request.Type == EntryType.PermitGranted) return true;
        request.Type = EntryType.PermitGranted;
        grain.Journal.Append(request.Clone());
        grain.Wake();
        return true;
    }

    public void Release(int operation) => Release(from: operation, to: operation + 1);

    public void ReleaseAll() => Release(from: 0, to: int.MaxValue);

    static string KeyOf(int operation, int position) => Invariant($"{operation:D10}-{position:D10}");

    void Release(int from, int to)
    {
        if (State.Permits == 0) return;
        foreach (var (key, request) in rows.Range(KeyOf(from, 0), KeyOf(to, 0)).ToList())
        {
            grain.SendToLimit(LimitGrain.IdentityOf(request.Limit), new ReleasePermit { Permit = PermitOf(request) });
            rows.Remove(key);
            State.Permits--;
        }
    }

    Permit PermitOf(Entry request) => new() { Workflow = grain.Name, Id = grain.Identity, Ticket = grain.Journal.TicketOf(request.Position) };
}
