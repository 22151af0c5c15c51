namespace Market.Grains;

public sealed class AlarmGrain : Grain<CartState>, IAlarm
{
    IDisposable? _timer;

    public Task SetReminders()
    {
        Remind("once", TimeSpan.FromMilliseconds(100), grains => grains.Alarm(Identity).Ring("once", 1));
        RemindEvery("every", TimeSpan.FromSeconds(1), grains => grains.Alarm(Identity).Ring("every", 2));
        RemindByCalendar("calendar", "* * * * * *", "UTC", grains => grains.Alarm(Identity).Ring("calendar", 2));
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public Task Ring(string name, int times)
    {
        if (Count(name) == times) CancelReminder(name);
        return Task.CompletedTask;
    }

    public Task StartTimer()
    {
        _timer = StartTimer(TimeSpan.Zero, TimeSpan.FromMilliseconds(20), () =>
        {
            if (Count("timer") == 3) _timer!.Dispose();
        });
        return Task.CompletedTask;
    }

    public Task StartWork()
    {
        RunInBackground(async work =>
        {
            var count = await Grains.Cart(Identity).Add("work", 7);
            await work.RunTurnAsync(() => State.Items["work"] = count);
        });
        return Task.CompletedTask;
    }

    public Task<bool> WaitForWork() => WaitUntilAsync(() => State.Items.ContainsKey("work"));

    public Task<(Dictionary<string, int> Rings, int Reminders)> Show() => Task.FromResult((State.Items, Reminders.Count));

    int Count(string name) => State.Items[name] = State.Items.GetValueOrDefault(name) + 1;
}
