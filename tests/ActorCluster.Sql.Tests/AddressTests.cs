using System.Diagnostics.Metrics;
using ActorCluster.Sql.Tests.Fixture;
using Npgsql;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>Every form in which a provider names a database works, and no mistake in one shows its password.</summary>
[Collection(TestServers.Name)]
public class AddressTests(TestServers servers)
{
    readonly ScriptedArchive _archive = new(servers.NewFolder());

    [PostgresFact]
    public async Task A_URL_selects_PostgreSQL()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        await _archive.AddAsync(State("invoice", "17", "{}"));
        var server = new NpgsqlConnectionStringBuilder(database.To);
        var url = $"postgresql://{server.Username}:hunter%402@{server.Host}:{server.Port}/{server.Database}"
            + $"?sslmode=disable&connect_timeout=120&options=-c%20search_path%3D{server.SearchPath}";

        Assert.DoesNotContain("hunter", await Commands.SucceedsAsync("mirror", _archive.Folder, "--to", url, "--at", "0s ago"));

        await database.ExpectAsync("SELECT identity FROM invoice", "17");
    }

    [PostgresFact]
    public async Task Keywords_of_libpq_select_PostgreSQL()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        await _archive.AddAsync(State("invoice", "17", "{}"));
        var server = new NpgsqlConnectionStringBuilder(database.To);
        var keywords = $@"host={server.Host} port = {server.Port} dbname={server.Database} user={server.Username} password='hunter; it\'s' "
            + $"sslmode=disable connect_timeout=120 options='-c search_path={server.SearchPath}'";
        await using var follower = new Follower(database.Options(_archive.Folder, options => options.To = keywords));

        await follower.UntilAsync(status => status.Point == 1 || status.Problem is not null);

        Assert.DoesNotContain("hunter", $"{follower.Log} {follower.Status}");
        await database.ExpectAsync("SELECT identity FROM invoice", "17");
    }

    [Theory]
    [InlineData("host=db.example.com user=ann password=hunter dbname=shop", "postgresql://db.example.com:5432/shop")]
    [InlineData("password=hunter;2 host=db.example.com", "postgresql://db.example.com:5432/")]
    [InlineData("host=db.example.com;password=hunter user=2;database=my shop", "postgresql://db.example.com:5432/my shop")]
    [InlineData("Host=db_1:5433,[::1]:5434,::1;Password='hunter password=2'", "postgresql://db_1:5433,[::1]:5434,::1:5432/")]
    [InlineData("Host=/cloudsql/shop:europe-west3:reports;Database=shop", "postgresql:///cloudsql/shop:europe-west3:reports:5432/shop")]
    public void A_valid_database_is_described_without_its_password(string to, string description)
    {
        using var mirror = new SqlMirror(new SqlMirrorOptions { From = _archive.Folder, To = to });
        List<object?> labels = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "actorcluster.mirror.lag") listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) => labels.Add(tags[0].Value));
        listener.Start();

        listener.RecordObservableInstruments();

        Assert.Equal(description, Assert.Single(labels));
    }

    [Theory]
    [InlineData("postgresql://ann:hunter/2@127.0.0.1/shop")]
    [InlineData("postgresql://127.0.0.1:1/hunter@127.0.0.1/shop")]
    [InlineData("postgresql://ann@127.0.0.1/shop?hunter=2")]
    [InlineData("postgresql://ann@127.0.0.1/shop?port=hunter")]
    [InlineData("mysql://ann:hunter@127.0.0.1/shop")]
    [InlineData("ann:hunter@127.0.0.1/shop")]
    [InlineData("Host=127.0.0.1;Password=a;hunter=2")]
    [InlineData("Host=127.0.0.1;Port=hunter")]
    [InlineData("Password=hunter")]
    [InlineData("host=127.0.0.1 password='hunter")]
    [InlineData("host=127.0.0.1 password=my hunter")]
    [InlineData("host=127.0.0.1 passwrd=hunter")]
    [InlineData("host=127.0.0.1,user=ann,password=hunter")]
    [InlineData("Host=127.0.0.1 Username=ann Password=hunter")]
    [InlineData("Host=127.0.0.1;Database=shop password=hunter")]
    [InlineData("Host=127.0.0.1;Username=ann,Pwd=hunter")]
    [InlineData("Host=ann:hunter@127.0.0.1")]
    [InlineData("Host=ann:hunter")]
    [InlineData("Host=/run/postgresql Password=hunter")]
    [InlineData("postgresql://127.0.0.1/shop password=hunter")]
    public void An_invalid_database_is_rejected_without_quoting_it(string to)
    {
        var error = Assert.Throws<SqlMirrorException>(() => new SqlMirror(new SqlMirrorOptions { From = _archive.Folder, To = to }));

        Assert.DoesNotContain("hunter", error.ToString());
    }
}
