using System.IO.Compression;
using System.Net;
using System.Text;
using Spectre.Console;

namespace ActorCluster.Cluster.Tests.Transfer;

/// <summary>Exports and imports through actorctl and the HTTP API.</summary>
public sealed class EndpointTests(TransferKinds node) : IClassFixture<TransferKinds>
{
    readonly string _kind = node.NewKind();

    [Fact]
    public async Task Grains_flow_through_standard_input_and_output_with_a_progress_bar()
    {
        var (text, screen) = (Lines.Many(_kind, 50), new StringWriter());
        var terminal = AnsiConsole.Create(new() { Out = new AnsiConsoleOutput(screen), Ansi = AnsiSupport.Yes });
        (terminal.Profile.Width, terminal.Profile.Capabilities.Interactive) = (120, true);

        Assert.Contains("50 created, 0 replaced, 0 skipped (dry run", (await node.RunAsync(["import", _kind, "--dry-run"], text.Utf8())).Output);
        Assert.Empty(await node.Client.ExportAsync(_kind));
        Assert.Equal(0, (await node.RunAsync(["import", _kind], text.Utf8(), terminal: terminal)).Code);

        Assert.Contains("50 of 50 grains imported", screen.ToString());
        Assert.Equal((0, text, "50 grain(s) exported\n"), await node.RunAsync(["export", _kind], terminal: terminal));
        Assert.Contains("50 of 50 grains exported", screen.ToString());
        Assert.Equal((0, "9 grain(s) would be exported\n", ""), await node.RunAsync(["export", _kind, "--after", "g000040", "--dry-run"]));
    }

    [Fact]
    public async Task An_existing_grain_changes_only_on_request()
    {
        await node.Client.ImportAsync(_kind, Lines.Of(_kind, "b", 1));
        var text = Lines.Of(_kind, "a", 5) + Lines.Of(_kind, "b", 6);

        var (code, _, errors) = await node.RunAsync(["import", _kind], text.Utf8());
        Assert.Equal(1, code);
        Assert.Matches("^line 2, grain 'b': the grain already exists.*\nNothing was imported.\n$", errors);
        Assert.Contains("1 created, 0 replaced, 1 skipped", (await node.RunAsync(["import", _kind, "--existing", "skip"], text.Utf8())).Output);
        Assert.EndsWith(Lines.Of(_kind, "b", 1), await node.Client.ExportAsync(_kind));
        Assert.Contains("2 replaced", (await node.RunAsync(["import", _kind, "--existing", "replace"], text.Utf8())).Output);
        Assert.Equal(text, await node.Client.ExportAsync(_kind));
    }

    [Fact]
    public async Task A_single_pass_stops_exactly_at_the_bad_line_and_says_how_to_resume()
    {
        var text = Lines.Many(_kind, 40);
        var failed = await node.RunAsync(["import", _kind, "--single-pass"], text.Replace(":30}", ":[]}", StringComparison.Ordinal).Utf8());
        Assert.EndsWith("--existing skip --from-line 31\n", failed.Errors);
        Assert.Equal(Lines.Many(_kind, 30), await node.Client.ExportAsync(_kind));

        Assert.Contains("10 created", (await node.RunAsync(["import", _kind, "--from-line", "31"], text.Utf8())).Output);
        Assert.Equal(text, await node.Client.ExportAsync(_kind));
    }

    [Theory]
    [InlineData("utf-8", "\ufeff", "\r\n\r\n", "", false)]
    [InlineData("utf-8", "", "\r\ufeff", "\r", true)]
    [InlineData("utf-8", "[\n", ",\n", "\n]\n", false)]
    [InlineData("utf-16", "\ufeff", "\r\n", "\r\n", false)]
    public async Task Files_as_people_save_them_are_imported(string encoding, string start, string separator, string end, bool isCompressed)
    {
        const string indented = "{\r\n\t\"state\": {\n  \"Label\": \"é \\\\\\\" \" },\n  \"identity\": 7\n}";
        await using (var file = File.Create(node.PathOf(_kind)))
        await using (Stream to = isCompressed ? new GZipStream(file, CompressionMode.Compress) : file)
            await to.WriteAsync(Encoding.GetEncoding(encoding).GetBytes(start + Lines.Of(_kind, "a", 1).Trim() + separator + indented + end));

        Assert.Equal("", (await node.RunAsync(["import", _kind, node.PathOf(_kind)])).Errors);

        Assert.EndsWith("""
            "identity":"7","stateVersion":0,"state":{"Label":"é \\\" "}}

            """ + Lines.Of(_kind, "a", 1), await node.Client.ExportAsync(_kind));
    }

    [Fact]
    public async Task An_export_never_overwrites_another_file()
    {
        var path = node.PathOf(_kind);
        await node.Client.ImportAsync(_kind, Lines.Many(_kind, 3));
        foreach (var other in new[] { "notes", Lines.Many("order", 2) })
        {
            await File.WriteAllTextAsync(path, other);
            Assert.Contains("already exists", (await node.RunAsync(["export", _kind, path])).Errors);
            Assert.Contains("cannot be resumed", (await node.RunAsync(["export", _kind, path, "--resume"])).Errors);
            Assert.Equal(other, await File.ReadAllTextAsync(path));
        }

        await File.WriteAllTextAsync(path, Lines.Many(_kind, 2)[..^9]);
        Assert.Equal((0, "2 grain(s) exported\n", ""), await node.RunAsync(["export", _kind, path, "--resume"]));
        Assert.Equal(Lines.Many(_kind, 3), await File.ReadAllTextAsync(path));
        Assert.Equal(2, (await node.RunAsync(["export", _kind, "--resume"])).Code);
    }

    [Fact]
    public async Task Unknown_properties_are_kept_with_a_warning_and_control_characters_stay_text()
    {
        var imported = await node.RunAsync(["import", _kind], "{\"identity\":\"\\u001b[2J\",\"state\":{\"sum\":\"\u009b\u202e\"}}".Utf8());
        Assert.StartsWith("Warning: line 1, grain '\\u001b[2J': ShelfState has no property 'sum'", imported.Errors);
        Assert.Contains("""\u001B[2J","stateVersion":0,"state":{"sum":"\u009b\u202e"}""", await node.Client.ExportAsync(_kind));
    }

    [Fact]
    public async Task An_export_reports_pending_sends_and_a_misspelled_kind()
    {
        await node.Client.Shelf("sender").SendToMissingKind();
        Assert.Contains("Warning: 1 pending send", (await node.RunAsync(["export", "shelf"])).Errors);
        Assert.StartsWith("UnknownKind", (await node.RunAsync(["export", "shelv"])).Errors);
        Assert.StartsWith("UnknownKind", (await node.RunAsync(["import", "shelv"], Lines.Many("shelv", 1).Utf8())).Errors);
    }

    [Fact]
    public async Task The_HTTP_API_exports_and_imports()
    {
        var text = Lines.Many(_kind, 3);
        const string created = """{"created":3,"replaced":0,"skipped":0,"warnings":[]}""";
        Assert.Equal(created, (await node.KindsApiAsync($"{_kind}/import?dry-run", text)).Body.Trim());
        Assert.Equal(created, (await node.KindsApiAsync($"{_kind}/import", text)).Body.Trim());
        Assert.Equal(HttpStatusCode.BadRequest, (await node.KindsApiAsync($"{_kind}/import", text)).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await node.KindsApiAsync($"{_kind}/import?existing=merge", text)).Status);
        Assert.Contains("\"skipped\":3", (await node.KindsApiAsync($"{_kind}/import?existing=skip", text)).Body);
        Assert.Equal((HttpStatusCode.OK, Lines.Of(_kind, "g000002", 2)), await node.KindsApiAsync($"{_kind}/export?after=g000001"));
        Assert.Equal(HttpStatusCode.NotFound, (await node.KindsApiAsync("shelv/export")).Status);
        await AuditedAsync($"import grains of kind '{_kind}'", $"export grains of kind '{_kind}'");
    }

    [Fact]
    public async Task A_limited_token_exports_only_its_kind_and_only_an_operator_imports()
    {
        await node.Client.ImportAsync(_kind, Lines.Many(_kind, 1), Lines.Replace);
        await node.Client.ExportAsync(_kind);
        await AuditedAsync($"import grains of kind '{_kind}', replacing existing ones", $"export grains of kind '{_kind}'");

        Assert.Equal(0, (await node.RunAsync(["export", "shelf"], token: "limited")).Code);
        Assert.Contains("it is limited", (await node.RunAsync(["export", _kind], token: "limited")).Errors);
        Assert.Contains("not an operator", (await node.RunAsync(["import", "shelf"], Lines.Many("shelf", 1).Utf8(), "limited")).Errors);
        Assert.Equal(HttpStatusCode.OK, (await node.KindsApiAsync("shelf/export", token: "limited")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await node.KindsApiAsync($"{_kind}/export", token: "limited")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await node.KindsApiAsync("shelf/import", Lines.Many("shelf", 1), "limited")).Status);
    }

    Task AuditedAsync(params string[] actions) => UntilAsync(
        () => node.Client.Access.AuditAsync(), log => !actions.Except(log.Where(entry => entry.By == "operator").Select(entry => entry.What)).Any());
}
