using System.Diagnostics.Metrics;
using System.Globalization;
using ActorCluster.Sql.Tests.Fixture;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

[Collection(TestServers.Name)]
public class HostingTests(TestServers servers)
{
    readonly ScriptedArchive _archive = new(servers.NewFolder());

    public static TheoryData<string> Engines => TestServers.Engines;

    [Fact]
    public async Task The_hosted_service_follows_and_a_fatal_error_degrades_the_application_without_stopping_it()
    {
        var database = await servers.CreateAsync(TestServers.Sqlite);
        await _archive.AddAsync(State("cart", "a", "{}"));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSqlMirror(mirror => (mirror.From, mirror.To, mirror.MaxLag) = (_archive.Folder, database.To, TimeSpan.FromHours(1)));
        builder.Services.AddSqlMirror(mirror => mirror.PollInterval = TimeSpan.FromMilliseconds(50));
        using var host = builder.Build();
        await host.StartAsync(Soon);
        await UntilAsync(HealthAsync, health => health.Status == HealthStatus.Healthy && Equals(health.Data["point"], 1L));

        await database.QueryAsync("CREATE TABLE stock (note text)");
        await _archive.AddAsync(State("stock", "a", "{}"));

        await UntilAsync(HealthAsync, health => health is { Status: HealthStatus.Degraded, Description: { } text } && text.Contains("'stock'"));
        await host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single().ExecuteTask!.WaitAsync(WaitTimeout);
        await host.StopAsync(Soon);

        async Task<HealthReportEntry> HealthAsync() =>
            (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Soon)).Entries["actorcluster-mirror"];
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task The_lag_grows_in_the_status_the_metric_and_the_database_while_nothing_follows(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(State("cart", "a", "{}"));
        var time = new FakeTimeProvider(TimeProvider.System.GetUtcNow().AddHours(-2));
        using var mirror = new SqlMirror(database.Options(_archive.Folder), time: time);
        Assert.Null((await mirror.CopyAsync(at: null, progress: null, Soon)).Problem);

        time.Advance(TimeSpan.FromHours(2));

        var lags = new List<double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "actorcluster.mirror.lag") listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => lags.Add(value));
        listener.Start();
        listener.RecordObservableInstruments();
        Assert.Equal(7200, Assert.Single(lags), tolerance: 1);
        Assert.Equal("the mirror has not held the newest point for 7200 s", mirror.Status.Problem);
        Assert.InRange(double.Parse(await database.OneAsync("SELECT lag_seconds FROM mirror_status"), CultureInfo.InvariantCulture), 7100, 9000);
    }
}
