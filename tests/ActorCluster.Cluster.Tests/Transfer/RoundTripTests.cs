using ActorCluster.Client;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cluster.Tests.Transfer;

/// <summary>An export followed by an import restores a grain, even while that grain is in use.</summary>
public sealed class RoundTripTests(TransferKinds node) : IClassFixture<TransferKinds>
{
    static readonly GrainImportOptions SinglePass = Lines.Replace with { SinglePass = true };

    ActorClusterClient Client => node.Client;

    [Fact]
    public async Task State_reminders_and_every_type_of_collection_return_as_they_were()
    {
        var shelf = Client.Shelf("rich/\u001b[2J é");
        await shelf.Furnish("<b>\"é\n😀");
        var (before, line) = (await shelf.Describe(), await ExportAsync("rich"));
        Assert.Contains("""
            "due":"2100-01-02T03:04:05.678Z","method":"/ActorCluster.Cluster.Tests.Transfer.IShelf/Fill","parameters":"first,count","arguments":{
            """, line);
        await shelf.Delete();
        Assert.NotEqual(before, await shelf.Describe());

        Assert.Empty((await Client.ImportAsync("shelf", line)).Warnings);

        Assert.Equal(before, await shelf.Describe());
        Assert.Equal(line, await ExportAsync("rich"));
    }

    [Fact]
    public async Task Protobuf_is_JSON_unless_that_would_lose_unknown_fields_or_events()
    {
        await Client.ImportAsync("counter", """{"identity":"a","state":{"value":5}} {"identity":"b","stateBase64":"CAUQAQ=="}""");
        Assert.Equal(5, (await Client.Grains.CallAsync<CounterValue>("counter", "a", new CounterGet())).Value);
        Assert.Equal("""
            {"kind":"counter","identity":"a","stateVersion":0,"state":{"value":"5"}}
            {"kind":"counter","identity":"b","stateVersion":0,"stateBase64":"CAUQAQ==","view":{"value":"5"}}

            """, await Client.ExportAsync("counter"));

        for (var i = 0; i < 3; i++) await Client.Grains.CallAsync<Empty>("ledger", "old", new CounterAdd { Amount = 2 });
        await Client.ImportAsync("ledger", (await Client.ExportAsync("ledger")).Replace("\"old\"", "\"new\"", StringComparison.Ordinal));
        Assert.Equal(3, (await Client.Grains.CallAsync<CounterValue>("ledger", "new", new CounterGet())).Value);
    }

    [Fact]
    public async Task An_older_state_version_is_validated_through_its_migration_and_kept()
    {
        const string old = """{"kind":"migrated","identity":"a","stateVersion":1,"state":{"Sum":4}}""";
        Assert.Empty((await Client.ImportAsync("migrated", old + """{"identity":"b"}""")).Warnings);
        Assert.Equal($$"""{{old}}{{'\n'}}{"kind":"migrated","identity":"b","stateVersion":2}{{'\n'}}""", await Client.ExportAsync("migrated"));
        await Assert.ThrowsAsync<GrainImportException>(
            () => Client.ImportAsync("migrated", """{"identity":"c","stateVersion":1,"state":{"Sum":"four"}}"""));
    }

    [Fact]
    public async Task Indexes_change_with_the_imported_states()
    {
        var kind = node.NewKind();
        await Client.ImportAsync(kind, Lines.Many(kind, 10));
        await Client.ImportAsync(kind, Lines.Of(kind, "g000009", 0), Lines.Replace);
        Assert.Equal(4, await Client.Query<ShelfState>(kind).Where(shelf => shelf.Total >= 5).CountAsync());
    }

    [Fact]
    public async Task An_imported_reminder_fires()
    {
        await Client.ImportAsync(
            "shelf", """{"identity":"due","reminders":[{"name":"r","due":"2001-01-01 00:00:00+02","method":"/IShelf/Add","arguments":3}]}""");
        await UntilAsync(() => Client.Shelf("due").Total(), total => total == 3);
    }

    [Fact]
    public async Task A_turn_that_began_before_the_import_runs_again_on_the_imported_state()
    {
        await Client.Shelf("busy").Fill(0, 3);
        var call = Client.Shelf("busy").AddWhenReleased(1);
        await UntilAsync(() => ShelfGrain.Gates.ContainsKey("busy"));

        await Client.ImportAsync("shelf", Lines.Of("shelf", "busy", 100), Lines.Replace);
        ShelfGrain.Gates["busy"].SetResult();

        Assert.Equal(101, await call);
        Assert.Equal(0, await Client.Shelf("busy").Boxes());
    }

    [Fact]
    public async Task A_large_grain_is_exported_from_one_version_and_appears_all_at_once()
    {
        var shelf = Client.Shelf("0-large"); // It sorts first, so the export pauses within it.
        await Client.FillAsync("0-large");
        var text = await ExportAsync("0-large", new PausingStream("", 1, () => shelf.Clear()));
        Assert.True(text.Length > 1_600_000 && Lines.Split(text).Length > 5);
        await shelf.Fill(0, 1);
        var old = await ExportAsync("0-large");

        var input = new PausingStream(text, text.Length / 2, async () => Assert.Equal((1, old), (await shelf.Boxes(), await ExportAsync("0-large"))));
        await Client.Transfer.ImportAsync("shelf", input, SinglePass);

        Assert.True(input.HasPaused);
        Assert.Equal(text, await ExportAsync("0-large"));
        await shelf.Fill(400, 1);
        Assert.Equal(801, await shelf.Boxes());
        Assert.Equal(1, (await Client.ImportAsync("shelf", text, new() { Existing = ExistingGrains.Skip })).Skipped);
    }

    [Fact]
    public async Task A_large_grain_with_a_missing_part_or_a_duplicate_key_stays_unchanged()
    {
        await Client.FillAsync("partial");
        var parts = Lines.Split(await ExportAsync("partial"));
        await Client.Shelf("partial").Clear();
        string[] duplicate = [parts[0].Replace("\"key\":\"-400\"", "\"key\":\"399\"", StringComparison.Ordinal), .. parts[1..]];

        foreach (var options in new[] { SinglePass, Lines.Replace with { DryRun = true } })
        {
            foreach (var (lines, reason) in new[] { (parts[..^1], "is missing"), (parts[1..], "does not follow"), (duplicate, "key that is also") })
            {
                var error = await Assert.ThrowsAsync<GrainImportException>(() => Client.ImportAsync("shelf", string.Concat(lines), options));
                Assert.Contains(reason, Assert.Single(error.Problems).Text);
                Assert.Equal(0, await Client.Shelf("partial").Boxes());
                Assert.Empty((await Client.Repair.InspectAsync("shelf", "partial")).Collections);
            }
        }
    }

    [Fact]
    public async Task Of_two_concurrent_imports_of_a_large_grain_the_overtaken_one_fails()
    {
        await Client.FillAsync("twice");
        var text = await ExportAsync("twice");
        var input = new PausingStream(text, text.Length / 2, () => Client.ImportAsync("shelf", text, SinglePass));

        var error = await Assert.ThrowsAsync<GrainImportException>(() => Client.Transfer.ImportAsync("shelf", input, SinglePass));

        Assert.Contains("another import", error.Message);
        Assert.Equal(text, await ExportAsync("twice"));
    }

    [Fact]
    public async Task An_export_resumes_from_wherever_its_file_ends()
    {
        var kind = node.NewKind();
        var items = string.Join(',', Enumerable.Range(0, 5000).Select(i => $$"""{"value":{{i}}}"""));
        await Client.ImportAsync(kind, Lines.Many(kind, 20) + $$"""{"identity":"g000009x","collections":[{"name":"list","items":[{{items}}]}]}""");
        var whole = await Client.ExportAsync(kind);
        var (line, part) = (whole.IndexOf('\n') + 1, whole.IndexOf("true}\n", StringComparison.Ordinal) + 6);

        foreach (var length in new[] { 0, 3, line - 1, line, line + 30, part, part + 999, whole.Length - 2, whole.Length })
        {
            var file = new MemoryStream();
            file.Write(whole[..length].Utf8());
            await Client.Transfer.ResumeExportAsync(kind, file);
            Assert.Equal(whole.Utf8(), file.ToArray());
        }
    }

    async Task<string> ExportAsync(string prefix, MemoryStream? to = null) => string.Concat(
        Lines.Split(await Client.ExportAsync("shelf", to)).Where(line => line.Contains($"\"identity\":\"{prefix}", StringComparison.Ordinal)));
}
