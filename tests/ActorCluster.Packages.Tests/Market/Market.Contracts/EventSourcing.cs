namespace Market.Contracts;

/// <summary>An event whose base type is in another assembly.</summary>
public sealed record FeeCharged(long Fee) : LedgerEvent(-Fee);

public interface ILedger : IGrain
{
    Task<long> Record(LedgerEvent entry);

    [ReadOnly]
    Task<LedgerEvent[]> Entries();
}
