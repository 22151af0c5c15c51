namespace Market.Checks;

/// <summary>Checks timers and background work: docs/guides/messages.md#work-that-may-be-lost.</summary>
sealed class BackgroundWork : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var alarm = Grains.Alarm(id);
        await alarm.StartTimer();
        await alarm.StartWork();
        while (!await alarm.WaitForWork()) ct.ThrowIfCancellationRequested();
        await Eventually(async () => Assert.Equal(new() { ["timer"] = 3, ["work"] = 7 }, (await alarm.Show()).Rings));
    }
}
