namespace Market.Contracts;

public interface IMailer : IGrain
{
    Task Mail(IFollower follower, string[] texts);

    [OneWay]
    void Forward(IFollower follower, string text);

    /// <summary>Sends a withdrawal to the account with this identity.</summary>
    Task Charge(int cents);

    [ReadOnly]
    Task<int> Undelivered();
}
