namespace Market.Contracts;

public interface ITickets : IGrain
{
    Task<int> Draw();

    [GroupCommit]
    Task<int> DrawChecked();
}
