using System.Collections.Concurrent;

namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

/// <summary>Fails the first runs of each bill after their payments, and all later runs before them, so the number of payments is fixed.</summary>
sealed class BrokenMail : IBillingMail
{
    readonly ConcurrentDictionary<string, int> _runs = [];

    public bool HasStoppedPayments(string bill) => _runs.GetValueOrDefault(bill) > StoredContents.PaidRuns;

    public void Connect(string bill)
    {
        _runs.AddOrUpdate(bill, 1, (_, runs) => runs + 1);
        if (bill == StoredContents.Dead || HasStoppedPayments(bill)) throw new IOException("The mail service is down.");
    }

    public void Send(string bill) => throw new IOException("The mail service has failed.");
}
