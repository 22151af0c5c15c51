namespace Market.Checks;

/// <summary>Checks that reminders activate their grain and can be canceled: docs/guides/messages.md#reminders.</summary>
sealed class Reminders : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        await Grains.Alarm(id).SetReminders();
        await Eventually(async () => Assert.Equal(0, (await Grains.Alarm(id).Show()).Reminders));
        Assert.Equal(new() { ["once"] = 1, ["every"] = 2, ["calendar"] = 2 }, (await Grains.Alarm(id).Show()).Rings);
    }
}
