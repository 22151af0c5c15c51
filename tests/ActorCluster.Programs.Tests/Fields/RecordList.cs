namespace Programs.Fields;

public interface ITariffs : IGrain
{
    Task Define(int zones);
    [ReadOnly] Task<Tariff> Find(int zone);
}

public sealed record Tariff(int Zone, int Cents);

public sealed class TariffsState
{
    public int Zones { get; set; }
    public Tariff Base { get; set; } = new(0, 100);
}

public sealed class TariffsGrain : Grain<TariffsState>, ITariffs
{
    List<Tariff> _tariffs = [];

    public Task Define(int zones)
    {
        State.Zones = zones;
        _tariffs = [.. Enumerable.Range(0, zones).Select(zone => new Tariff(zone, State.Base.Cents + zone))];
        return Task.CompletedTask;
    }

    public Task<Tariff> Find(int zone) => Task.FromResult(_tariffs[zone]);

    protected override Task OnActivateAsync(CancellationToken ct) => Define(State.Zones);
}

sealed class RecordList : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var tariffs = run.Grain<ITariffs>();
        if (!run.IsRestarted) await tariffs.Define(1000 * run.Scale);
        for (var zone = 0; zone < 200; zone++) Assert.Equal(100 + zone, (await tariffs.Find(zone)).Cents);
    }
}
