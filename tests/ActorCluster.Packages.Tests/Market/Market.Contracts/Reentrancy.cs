namespace Market.Contracts;

public interface IMeeting : IGrain
{
    /// <summary>Returns the caller's position when two callers have arrived.</summary>
    [Reentrant]
    Task<int> Arrive();

    /// <summary>Calls another grain, which calls back.</summary>
    Task<int> Ask(string other);

    Task CallBack(string asker);

    Task Count();
}
