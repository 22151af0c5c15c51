using System.Globalization;
using ActorCluster.Sql.Tests.Fixture;
using Npgsql;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>An address selects the server that it selects for psql, or the error names the keyword that prevents that.</summary>
[Collection(TestServers.Name)]
public class LibpqTests(TestServers servers, TlsServer tls) : IClassFixture<TlsServer>
{
    const string Loads = "loads", Untrusted = "certificate";

    readonly ScriptedArchive _archive = new(servers.NewFolder());
    readonly string _home = servers.NewFolder();

    /// <summary>Each case has keywords, environment variables, and the outcome. The variable ROOT is the default root certificate.</summary>
    [PostgresFact]
    public Task The_mirror_accepts_and_rejects_the_same_servers_as_psql() => AssertOutcomesAsync(psqlVersion: 14,
    [
        ("", "", Loads),
        ("sslmode=require", "", Loads),
        ("sslmode=disable", "", "pg_hba"),
        ("sslmode=require sslrootcert=@right", "", Loads),
        ("sslmode=require sslrootcert=@right host=localhost", "", Loads),
        ("sslmode=require sslrootcert=@wrong", "", Untrusted),
        ("sslmode=require", "PGSSLROOTCERT=@wrong", Untrusted),
        ("sslmode=require", "ROOT=@wrong", Untrusted),
        ("sslmode=require sslrootcert=@right", "PGSSLROOTCERT=@wrong ROOT=@wrong", Loads),
        ("sslrootcert=@wrong", "", Untrusted),
        ("sslmode=allow sslrootcert=@wrong", "", Untrusted),
        ("sslmode=allow sslrootcert=@right", "", Loads),
        ("sslmode=verify-ca sslrootcert=@right host=localhost", "", Loads),
        ("sslmode=verify-ca sslrootcert=@wrong", "", Untrusted),
        ("sslmode=verify-ca", "", "sslrootcert"),
        ("sslmode=verify-full", "", Untrusted),
        ("sslmode=verify-full", "ROOT=@right", Loads),
        ("sslmode=verify-full sslrootcert=@right host=localhost", "", Untrusted),
        ("sslmode=verify-full sslrootcert=@missing", "", "sslrootcert"),
        ("sslrootcert=@right host=localhost", "PGSSLMODE=verify-full", Untrusted),
        ("sslmode=require", "PGSSLMODE=disable", Loads),
        ("sslmode=require sslrootcert=@wrong host=127.0.0.1,localhost", "", Untrusted),
        ("sslmode=require sslrootcert=@right host=127.0.0.1,localhost", "", Loads),
        ("sslmode=''", "", "sslmode"),
        ("ssl_min_protocol_version=TLSv1.2", "", Loads),
        ("sslmode=require", "PGSSLMINPROTOCOLVERSION=TLSv1.3", "SSL"),
        ("", "PGCHANNELBINDING=require", "authentication"),
        ("user=secured password=hunter channel_binding=require sslmode=verify-full sslrootcert=@right", "", Loads),
        ("gssencmode=disable target_session_attrs=read-write", "", Loads),
        ("dbname=mirrors target_session_attrs=read-write", "", "read-only"),
    ]);

    [PostgresFact]
    public Task The_keywords_of_PostgreSQL_16_are_followed() => AssertOutcomesAsync(psqlVersion: 16,
    [
        ("sslrootcert=system", "ROOT=@right", Untrusted),
        ("sslrootcert=system sslmode=require", "", "verify-full"),
        ("", "PGSSLROOTCERT=system", Untrusted),
        ("require_auth=none sslcertmode=disable load_balance_hosts=disable", "", Loads),
        ("sslmode=require require_auth=scram-sha-256", "", "authentication"),
        ("", "PGREQUIREAUTH=!password,!md5", Loads),
    ]);

    [PostgresFact]
    public Task What_the_mirror_cannot_follow_is_named() => AssertOutcomesAsync(psqlVersion: int.MaxValue,
    [
        ("sslcrl=list", "", "sslcrl is not supported"),
        ("", "PGSSLCRLDIR=lists", "PGSSLCRLDIR is not supported"),
        ("", "PGSERVICE=reports", "PGSERVICE is not supported"),
        ("", "PGHOSTADDR=127.0.0.1", "PGHOSTADDR is not supported"),
        ("requirepeer=postgres", "", "requirepeer is not supported"),
        ("sslcertmode=require", "", "sslcertmode"),
        ("target_session_attrs=standby", "", "target_session_attrs"),
        ("sslmode=require sslrootcert=@missing", "", "sslrootcert"),
    ]);

    [PostgresFact]
    public async Task Every_form_of_an_address_verifies_the_certificate()
    {
        await _archive.AddAsync(State("cart", "a", "{}"));
        string[] addresses =
        [
            $"postgresql://benchmark@127.0.0.1:{tls.Port}/postgres?sslmode=require&sslrootcert={Files("@wrong")}",
            $"postgresql://benchmark@/postgres?host=127.0.0.1&port={tls.Port}&ssl=true&sslrootcert={Files("@wrong")}",
            $"Host=127.0.0.1:{tls.Port};Username=benchmark;Database=postgres;SSL Mode=Require;Root Certificate={Files("@wrong")}",
        ];

        foreach (var address in addresses) Assert.Contains(Untrusted, await OutcomeAsync(address));
    }

    [PostgresFact]
    public async Task The_certificates_of_the_system_can_be_trusted()
    {
        await _archive.AddAsync(State("cart", "a", "{}"));
        var (address, database) = await CreateSchemaAsync("sslrootcert=system");
        string[] mirror = ["dotnet", Programs.PathOf("src/ActorCluster.Cli", "actorctl.dll"), "mirror", _archive.Folder, "--at", "0s ago", "--to"];

        var (code, output) = await Programs.RunAsync("env", [Files("SSL_CERT_FILE=@right"), .. mirror, address]);

        Assert.True(code == 0, output);
        await database.ExpectAsync("SELECT identity FROM cart", "a");
    }

    [PostgresFact]
    public async Task Of_several_hosts_the_mirror_chooses_the_one_that_accepts_writes()
    {
        await _archive.AddAsync(State("cart", "a", "{}"));
        var database = await servers.CreateAsync(TestServers.Postgres);
        var writable = new NpgsqlConnectionStringBuilder(database.To);
        var options = $"-csearch_path={writable.SearchPath}";
        var url = $"postgresql://benchmark@127.0.0.1:{tls.Port},127.0.0.1:{writable.Port}/mirrors"
            + $"?target_session_attrs=read-write&connect_timeout=120&options={Uri.EscapeDataString(options)}";

        Assert.Equal($"{writable.Port}\n", (await Programs.RunAsync("psql", ["-XwAt", url, "-c", "SHOW port"])).Output);
        Assert.Equal(Loads, await OutcomeAsync(url));
        await database.ExpectAsync("SELECT identity FROM cart", "a");

        using (new Variables(["PGHOST=127.0.0.1,127.0.0.1", $"PGPORT={tls.Port},{writable.Port}", "PGTARGETSESSIONATTRS=read-write"]))
            Assert.Equal(Loads, await OutcomeAsync($"user=benchmark dbname=mirrors connect_timeout=120 options={options}"));
    }

    /// <summary>Checks the mirror, and psql as the control if it has at least the given version.</summary>
    async Task AssertOutcomesAsync(int psqlVersion, (string Keywords, string Variables, string Outcome)[] cases)
    {
        await _archive.AddAsync(State("cart", "a", "{}"));
        var version = (await Programs.RunAsync("psql", ["--version"])).Output.Split(' ')[2];
        var hasControl = int.Parse([.. version.TakeWhile(char.IsAsciiDigit)], CultureInfo.InvariantCulture) >= psqlVersion;
        var (server, _) = await CreateSchemaAsync("");
        var root = Path.Combine(Directory.CreateDirectory(Path.Combine(_home, ".postgresql")).FullName, "root.crt");
        List<string> wrong = [];
        foreach (var (keywords, variables, expected) in cases)
        {
            using var environment = new Variables([$"HOME={_home}", .. Files(variables).Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
            File.Delete(root);
            if (Environment.GetEnvironmentVariable("ROOT") is { } file) File.Copy(file, root);
            var address = $"{server} {Files(keywords)}";
            var outcome = await OutcomeAsync(address);
            if (!outcome.Contains(expected, StringComparison.Ordinal)) wrong.Add($"{variables} {keywords}: {outcome}");
            if (hasControl && await Programs.RunAsync("psql", ["-Xw", address, "-c", ""]) is var psql && psql.Code == 0 != (expected == Loads))
                wrong.Add($"{variables} {keywords}: psql has exit code {psql.Code}: {psql.Output}");
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    async Task<(string Address, TestDatabase Database)> CreateSchemaAsync(string keywords)
    {
        var schema = $"schema{Guid.NewGuid():N}";
        await tls.Database.QueryAsync($"CREATE SCHEMA {schema}");
        return (
            $"host=127.0.0.1 port={tls.Port} user=benchmark dbname=postgres connect_timeout=120 options=-csearch_path={schema},public {keywords}",
            new TestDatabase(TestServers.Postgres, $"{tls.Database.To};Search Path={schema}"));
    }

    async Task<string> OutcomeAsync(string address)
    {
        try
        {
            await new TestDatabase(TestServers.Postgres, address).CopyAsync(_archive.Folder);
            return Loads;
        }
        catch (SqlMirrorException e)
        {
            return e.Message;
        }
    }

    string Files(string text) => ((string[])["right", "wrong", "missing"])
        .Aggregate(text, (result, name) => result.Replace($"@{name}", Path.Combine(tls.Folder, $"{name}.crt"), StringComparison.Ordinal));

    /// <summary>Sets environment variables of this process for a while. The tests of this project run one at a time.</summary>
    sealed class Variables : IDisposable
    {
        readonly Dictionary<string, string?> _before = new(StringComparer.Ordinal);

        public Variables(string[] assignments)
        {
            foreach (var pair in assignments.Select(assignment => assignment.Split('=', 2)))
            {
                _before[pair[0]] = Environment.GetEnvironmentVariable(pair[0]);
                Environment.SetEnvironmentVariable(pair[0], pair[1]);
            }
        }

        public void Dispose()
        {
            foreach (var (name, value) in _before) Environment.SetEnvironmentVariable(name, value);
        }
    }
}
