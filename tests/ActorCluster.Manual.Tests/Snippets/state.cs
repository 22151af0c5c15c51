// The context of the snippets in docs/guides/state.md. Each comment stands for the snippet that contains its text.

/*interface IWarehouse*/

/*interface ICatalog*/

/*class LedgerGrain*/

public sealed class LedgerState : Message<LedgerState>
{
    public long Cents { get; set; }
}

public sealed class Deposited : Message<Deposited>
{
    public long Cents { get; set; }
}

sealed class Deposit : Message<Deposit>
{
    public long Cents { get; set; }
}

sealed class Balance : Message<Balance>
{
    public long Cents { get; set; }
}
