namespace Market.Events;

public abstract record LedgerEvent(long Cents);

public sealed record Deposited(long Cents) : LedgerEvent(Cents);
