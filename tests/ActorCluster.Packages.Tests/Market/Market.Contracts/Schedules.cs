namespace Market.Contracts;

public interface IAlarm : IGrain
{
    Task SetReminders();

    Task Ring(string name, int times);

    Task StartTimer();

    Task StartWork();

    [ReadOnly]
    Task<bool> WaitForWork();

    [ReadOnly]
    Task<(Dictionary<string, int> Rings, int Reminders)> Show();
}
