using ActorCluster.Client.Backups;
using ActorCluster.Sql.Tests.Fixture;
using ActorCluster.Workflows;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Sql.Tests;

/// <summary>Mirrors the archive of a real node into each database.</summary>
[Collection(TestServers.Name)]
public sealed class ClusterTests(TestServers servers) : IAsyncLifetime
{
    Shop _shop = null!;
    TestDatabase[] _databases = [];

    public async Task InitializeAsync()
    {
        _shop = await Shop.StartAsync(servers.NewFolder());
        _databases = await servers.CreateEachAsync();
    }

    public async Task DisposeAsync() => await _shop.DisposeAsync();

    [Fact]
    public async Task Deletions_splits_merges_rewinds_and_restores_arrive_without_a_full_load()
    {
        var client = _shop.Client;
        await Task.WhenAll(Enumerable.Range(0, 24).Select(async i =>
        {
            await client.Basket($"b{i}").Add("tea", 1.10m);
            await client.Basket($"b{i}").Add("jam", i);
        }));
        await CheckAsync(isFirst: true);
        var before = TimeProvider.System.GetUtcNow();

        await client.Basket("b0").Delete();
        await client.Basket("b1").Empty();
        await client.Basket("b2").Remove("tea");
        await client.Basket("b3").Add("tea", 2.20m);
        await client.Basket("b4").Delete();
        await client.Basket("b4").Add("pie", 3);
        await CheckAsync();

        await client.Basket("b5").Empty();
        await Partitions.SplitAsync(client);
        await client.Basket("b6").Delete();
        await CheckAsync();

        await Partitions.MergeAsync(client);
        await client.Basket("b7").Add("pie", 3);
        await CheckAsync();

        await Commands.SucceedsAsync(
            "--seeds", _shop.Address, "--timeout", "120", "grain", "restore", "basket", "b3",
            "--from", _shop.Archive, "--at", BackupPoint.Format(before), "--yes");
        await CheckAsync();
        foreach (var database in _databases) await database.ExpectAsync("SELECT count(*) FROM basket WHERE identity = 'b3' AND total = 4.10", "1");

        await client.Basket("late").Add("pie", 3);
        await CheckAsync();
        await client.Backups.RestoreWithOptionsAsync(new BackupFolder(_shop.Archive), new RestoreOptions { At = before, Replace = true }, ct: Soon);
        await CheckAsync();
        foreach (var database in _databases) await database.ExpectAsync("SELECT count(*) FROM basket", "24");

        async Task CheckAsync(bool isFirst = false)
        {
            await _shop.BackedUpAsync();
            foreach (var database in _databases)
            {
                Assert.Equal(isFirst, (await database.CopyAsync(_shop.Archive)).Contains(MirrorLines.FullLoad, StringComparison.Ordinal));
                await Exports.AssertEqualAsync(client, "basket", database);
            }
        }
    }

    [Fact]
    public async Task What_the_serializer_writes_sorts_by_value()
    {
        int[] hours = [-10, -2, 0, 9, 30, 240];
        foreach (var each in hours) await _shop.Client.Race($"{each}").Finish(each);
        await _shop.BackedUpAsync();

        foreach (var database in _databases)
        {
            await database.CopyAsync(_shop.Archive);
            foreach (var column in new[] { "took_seconds", "prize_number", "ended", "key", "value" })
            {
                var query = $"SELECT identity FROM race JOIN race__laps USING (identity) ORDER BY {column}";
                await database.ExpectAsync(query, [.. hours.Select(each => $"{each}")]);
            }
        }
    }

    [Fact]
    public async Task An_expired_grain_leaves_the_tables()
    {
        // Calls keep the grain alive until both databases have it, however slow the machine is.
        var isMirrored = new TaskCompletionSource();
        var calls = UntilAsync(async () =>
        {
            await _shop.Client.Basket("ann", "guest").Add("tea", 1);
            await Task.Delay(200);
            return isMirrored.Task.IsCompleted;
        });
        foreach (var database in _databases)
        {
            await UntilAsync(async () =>
            {
                await _shop.BackedUpAsync();
                await database.CopyAsync(_shop.Archive, options => options.Kinds.Add("guest"));
                return await database.OneAsync("SELECT count(*) FROM guest") == "1";
            });
        }

        isMirrored.SetResult();
        await calls;
        foreach (var database in _databases)
        {
            await using var follower = new Follower(database.Options(_shop.Archive, options => options.Kinds.Add("guest")));
            await UntilAsync(() => database.OneAsync("SELECT (SELECT count(*) FROM guest) + count(*) FROM guest_entries"), rows => rows == "0");
        }
    }

    [Fact]
    public async Task Protobuf_and_event_sourced_states_are_readable_without_their_redacted_fields()
    {
        var visit = new Visit { Doctor = "Wu", Notes = "secret" };
        await _shop.Client.PatientFile("ann", "patient").Admit(new Patient
        {
            Name = "Ann",
            Diagnosis = "secret",
            Balance = -5,
            Readings = { -1, 2 },
            Visits = { ["first"] = visit },
            Ward = Ward.Surgery,
            Weight = double.NaN,
            Admitted = Timestamp.FromDateTimeOffset(ScriptedArchive.Start),
            Attachment = Any.Pack(visit),
            Room = 12,
            Number = ulong.MaxValue,
        });
        await _shop.Client.Chart("ann").Record(visit);
        await _shop.Client.Ledger("ann").Deposit(30);
        await _shop.Client.Ledger("ann").Deposit(12);
        await _shop.BackedUpAsync();

        foreach (var database in _databases)
        {
            Assert.Contains("Kind 'patient': its states are NULL", await database.CopyAsync(_shop.Archive));
            await database.ExpectAsync("SELECT state, key FROM patient_grains JOIN patient__visits USING (identity) WHERE key < 0", "NULL|-7");
            await database.ExpectAsync("SELECT value_json FROM patient_entries", "NULL");
            await database.ExpectAsync("SELECT cents FROM ledger", "42");
            await database.ExpectAsync("SELECT event ->> 'Cents' FROM ledger__journal ORDER BY position", "30", "12");

            await database.CopyAsync(_shop.Archive, options =>
            {
                options.ProtobufFiles.Add(PatientsReflection.Descriptor);
                options.ProtobufTypes["patient"] = "clinic.Patient";
                options.ProtobufTypes["patient/visits"] = "clinic.Visit";
                options.ProtobufTypes["chart"] = "events:clinic.Patient";
            });
            Assert.Equal(
                [
                    "{admitted:2026-03-01T12:00:00Z,attachment:{@type:type.googleapis.com/clinic.Visit,value:{doctor:Wu}},balance:-5,isInsured:false,"
                        + "name:Ann,number:18446744073709551615,readings:[-1,2],room:12,visits:{first:{doctor:Wu}},ward:SURGERY,weight:NaN}",
                ],
                await database.JsonAsync("SELECT state FROM patient_grains"));
            Assert.Equal(["{doctor:Wu}"], await database.JsonAsync("SELECT value_json FROM patient_entries"));
            Assert.Equal(["{doctor:Wu}"], await database.JsonAsync("SELECT events -> 0 -> 'event' FROM chart"));
            await database.ExpectAsync("SELECT balance, ward FROM patient", "-5|SURGERY");
            await database.ExpectAsync("SELECT kind FROM mirror_kinds WHERE notes <> ''");
        }
    }

    [Fact]
    public async Task Workflows_have_payloads_only_on_request_and_never_a_request_context()
    {
        await _shop.Client.Workflow<LabelWorkflow>("short").StartAsync("parcel-1");
        RequestContext.Set("tenant", "secret");
        await _shop.Client.Workflow<LabelWorkflow>("long").StartWithAsync("parcel-2", new StartOptions { BusinessKey = "order-17" });
        RequestContext.Clear();
        foreach (var id in new[] { "short", "long" }) await _shop.Client.Workflow<LabelWorkflow>(id).GetResultAsync(Soon);
        await _shop.BackedUpAsync();

        foreach (var database in _databases)
        {
            await database.CopyAsync(_shop.Archive);
            await database.ExpectAsync(
                "SELECT identity, type, status, key, parent_id FROM workflow_label WHERE started_at <= ended_at ORDER BY 1",
                "long|label|Completed|order-17|NULL",
                "short|label|Completed|NULL|NULL");
            await database.ExpectAsync("SELECT entries_table FROM mirror_kinds WHERE kind = 'workflow-label'", "NULL");
            Assert.DoesNotContain("parcel", string.Concat(await database.QueryAsync("SELECT state FROM workflow_label_grains")));

            await database.CopyAsync(_shop.Archive, options => options.WorkflowPayloads = true);
            var all = string.Concat(
                await database.QueryAsync("SELECT state FROM workflow_label_grains UNION ALL SELECT value_json FROM workflow_label_entries"));
            Assert.Contains("parcel-1", all);
            Assert.Contains("parcel-2", all);
            Assert.DoesNotContain("secret", all);
        }
    }
}
