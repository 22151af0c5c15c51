using System.IO.Compression;
using System.Text;
using System.Text.Json;
using ActorCluster.Cli.Import;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Cli.Tests.Inputs;

/// <summary><c>actorctl table import</c> with files as Amazon, Windows and spreadsheets write them.</summary>
public sealed class ImportTests(HostedNode node) : IClassFixture<HostedNode>, IAsyncLifetime
{
    const string First = """{"Item":{"id":{"S":"007"},"name":{"S":"Zoë 日本"}}}""";
    const string Second = """{"Item":{"id":{"S":"b"},"name":{"S":"x"}}}""";

    readonly CommandLine _ctl = new(node.Address);
    readonly string _table = Guid.NewGuid().ToString("N");

    public async Task InitializeAsync() => (await _ctl.RunAsync("table", "create-table", "-t", _table, "--partition-key-name", "id")).Succeeded();

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("utf-8", true, false)]
    [InlineData("utf-8", false, true)]
    [InlineData("utf-16", true, false)]
    [InlineData("utf-16BE", true, true)]
    [InlineData("utf-32", true, false)]
    public async Task JSON_and_CSV_are_read_in_any_Unicode_encoding_and_with_gzip(string encoding, bool hasMark, bool isCompressed)
    {
        foreach (var text in new[] { $"{First}\r\n{Second}\r\n", "id,name\r\n007,Zoë 日本\r\nb,x\r\n" })
        {
            var bytes = Encoding.GetEncoding(encoding).GetBytes(hasMark ? "\ufeff" + text : text);
            Assert.Equal("2 item(s)\n", (await ImportAsync(isCompressed ? Gzip(bytes) : bytes)).Succeeded());
            await AssertItemsAsync(First, Second);
        }
    }

    [Theory]
    [InlineData($"{First}\n{Second}\n")]
    [InlineData("id,name\n007,Zoë 日本\nb,x\n")]
    public async Task UTF16_without_a_mark_needs_the_name_of_its_encoding(string text)
    {
        (await ImportAsync(Encoding.Unicode.GetBytes(text))).FailedWith(ActorCtl.Failed, "--encoding", "Nothing was imported");
        (await ImportAsync(Encoding.Unicode.GetBytes(text), "--encoding", "utf-16")).Succeeded();
        await AssertItemsAsync(First, Second);
    }

    [Theory]
    [InlineData("{\"Item\":{\"id\":{\"S\":\"caf\u00e9\"}}}")] // Windows-1252
    [InlineData("\u00ef\u00bb\u00bfid\ncaf\u00e9")] // the same after the mark of UTF-8
    [InlineData("\u00ff\u00fei\0d\0\n\0\0\u00d8a\0")] // UTF-16 with an unpaired surrogate
    [InlineData("\u00ff\u00fei\0d\0\n\0a\0b")] // UTF-16 that ends inside a character
    public async Task Invalid_bytes_are_never_replaced(string bytes)
    {
        (await ImportAsync(Encoding.Latin1.GetBytes(bytes))).FailedWith(ActorCtl.Failed, "--encoding");
        await AssertItemsAsync();
    }

    [Theory]
    [InlineData($"[\n  {First},\n  {Second}\n]\n")]
    [InlineData($"{First}\r{{\r  \"Item\": {{ \"id\": {{ \"S\": \"b\" }},\r  \"name\": {{ \"S\": \"x\" }} }}\r}}")]
    public async Task JSON_may_be_indented_or_one_array(string json)
    {
        (await ImportAsync(Utf8(json))).Succeeded();
        await AssertItemsAsync(First, Second);
    }

    [Fact]
    public async Task The_header_alone_determines_the_delimiter_and_the_meaning_of_spaces()
    {
        (await ImportAsync(Utf8("id;price, net\n \na; 1,5\n"))).Succeeded();
        await AssertItemsAsync("""{"Item":{"id":{"S":"a"},"price, net":{"S":" 1,5"}}}""");
    }

    [Fact]
    public async Task Concatenated_and_named_files_are_read()
    {
        byte[][] files = [Gzip(Utf8($"\ufeff{First}\n")), Gzip([]), Gzip(Utf8($"\ufeff{Second}\n"))];
        Assert.Equal("2 item(s)\n", (await ImportAsync([.. files.SelectMany(file => file)])).Succeeded());

        var folder = Directory.CreateTempSubdirectory("actorctl-import-").FullName;
        var paths = files.Append(Utf8("{")).Select((content, i) => (Path: Path.Combine(folder, $"{i}.json.gz"), Content: content)).ToArray();
        foreach (var (path, content) in paths) await File.WriteAllBytesAsync(path, content);
        var result = await ImportAsync([], [.. paths.Select(file => file.Path)]);
        Directory.Delete(folder, recursive: true);
        result.FailedWith(ActorCtl.Failed, "3.json.gz: line 1", "2 item(s) of the 3 earlier file(s)");
    }

    [Fact]
    public async Task A_truncated_gzip_file_is_an_error_wherever_it_ends()
    {
        var whole = Gzip(Utf8("id,name\n007,Zoë 日本\n"));
        // The last byte is the high byte of the length, which is 0. Without it the data and its checksum are still complete.
        for (var length = 2; length < whole.Length - 1; length++) (await ImportAsync(whole[..length])).FailedWith(ActorCtl.Failed, "gzip");
        (await ImportAsync([.. whole, .. Utf8("b,x\n")])).FailedWith(ActorCtl.Failed, "gzip");
        await AssertItemsAsync();
    }

    [Theory]
    [InlineData("""{"Item":{"id":{"S":"x"},"a":{"S":null}}}""", "item.a")]
    [InlineData("""{"Item":{"id":{"S":"x"},"a":{"NULL":false}}}""", "item.a")]
    [InlineData("""{"Item":{"id":{"S":"x"},"a":{"SS":[]}}}""", "item.a")]
    [InlineData("""{"Item":{"id":{"S":"x"},"a":{"B":"?"}}}""", "item.a")]
    [InlineData("""{"Item":{"id":{"S":"x"},"a":{"N":"1234567890123456789012345678901234567891"}}}""", "38")]
    [InlineData("""{"Item":{"id":{"S":"x"},"\ud800":{"S":"a"}}}""", "surrogate")]
    [InlineData("""{"Item":{"id":{"S":"x"}},"Item":{"id":{"S":"y"}}}""", "more than once")]
    [InlineData("""{"Item":{"id":{"S":"LONG"}}}""", "2048")]
    [InlineData("""{"Item":{"id":{"S":"café"}}}""", "UTF-8")]
    [InlineData("""{"Item":{"id":""", "JSON")]
    public async Task A_bad_line_is_named_and_exactly_the_lines_before_it_are_imported(string line, string cause)
    {
        var bad = Encoding.Latin1.GetBytes(line.Replace("LONG", new string('x', 2049), StringComparison.Ordinal));
        var result = await ImportAsync([.. Utf8($"{First}\n\n"), .. bad, .. Utf8($"\n{Second}")]);
        result.FailedWith(ActorCtl.Failed, "line 3", cause, "1 item(s) before it");
        await AssertItemsAsync(First);
    }

    [Theory]
    [InlineData("id;name\n007;Zoë 日本\nb;x")]
    [InlineData("name\tid\r\nZoë 日本\t007\r\nx\tb\r\n")]
    [InlineData("sep=|\r\nid|name\r\n007|Zoë 日本\r\nb|x\r\n")]
    [InlineData("\n,,\n\"id\",\"name\",\n\"007\",Zoë 日本,\n,,\n\nb,x,\n")]
    [InlineData("ID,name\n007,Zoë 日本\nb,x\n")]
    [InlineData("id,name\r007,Zoë 日本\rb,x\r")]
    [InlineData("name, id\nZoë 日本, 007\nx, \"b\"\n")]
    public async Task CSV_is_read_as_spreadsheets_save_it(string csv)
    {
        (await ImportAsync(Utf8(csv))).Succeeded();
        await AssertItemsAsync(First, Second);
    }

    [Fact]
    public async Task Cells_are_strings_unless_a_type_is_given()
    {
        const string csv = "id;zip;note;price;sold;none\n1;01234;\" a;\"\"b\"\"\r\n\r\né \";-1,50;TRUE;\n";
        string[] options = ["--type", "price=N", "--type", "sold=BOOL", "--decimal-separator", ",", "--encoding", "windows-1252"];
        (await ImportAsync(Encoding.Latin1.GetBytes(csv), options)).Succeeded();
        await AssertItemsAsync(
            """{"Item":{"id":{"S":"1"},"zip":{"S":"01234"},"note":{"S":" a;\"b\"\r\n\r\né "},"price":{"N":"-1.5"},"sold":{"BOOL":true}}}""");
    }

    [Fact]
    public async Task A_key_column_has_the_type_of_the_key()
    {
        (await _ctl.RunAsync("table", "create-table", "-t", "numbers", "--partition-key-name", "n:N")).Succeeded();
        var result = await (_ctl with { Input = Utf8("n\n7\n007\n") }).RunAsync("table", "import", "-t", "numbers");
        result.FailedWith(ActorCtl.Failed, "line 3", "leading zeros");
        Assert.Contains("\"n\": 7", (await _ctl.RunAsync("table", "get-item", "-t", "numbers", "-p", "7")).Succeeded(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Orders of May\nid,n\na,1", "line 1", "'id'")]
    [InlineData("id,n,n\na,1,2", "line 1", "more than once")]
    [InlineData("ID,Id,n\na,b,1", "line 1", "'id'")]
    [InlineData("ID,N\na,1\nID,N", "line 3", "header")]
    [InlineData("ID,N\na,x", "line 2", "not a number")]
    [InlineData("id,m\na,1", "line 1", "--type")]
    [InlineData("id,n\n\"a\n\",1\nb,1,2", "line 4", "3 cell(s)")]
    [InlineData("id,n\na", "line 2", "1 cell(s)")]
    [InlineData("id,n,\na,1,x", "line 2", "no name")]
    [InlineData("id,n\na,1\n\"b,1\nc,1", "line 3", "quot")]
    [InlineData("id,n\n,1", "line 2", "'id'")]
    [InlineData("id,n\na,1\nid,n", "line 3", "header")]
    [InlineData("id,n\na,1\n\u00ef\u00bb\u00bfid,n", "line 3", "concatenated")]
    [InlineData("id;n;a,b,c,d\na;1;x", "line 1", "sep=")]
    [InlineData("id,n\na,1\ncafé,1", "line 1 or", "--encoding")]
    [InlineData("id,n\na,\"1,5\"", "line 2", "--decimal-separator")]
    [InlineData("id;n\na;1.234", "line 2", "--decimal-separator")]
    [InlineData("PK\u0003\u0004", "ZIP", "CSV")]
    public async Task An_ambiguous_or_damaged_CSV_file_is_rejected(string csv, string where, string cause) =>
        (await ImportAsync(Encoding.Latin1.GetBytes(csv), "--type", "n=N")).FailedWith(ActorCtl.Failed, where, cause);

    [Theory]
    [InlineData("id,n\na,1\n1.23457E+15,2\n1.23457E+15,3\n1.23457E+15,4\n", "2 row(s)", "line 4", "id = 1.23457E+15")]
    [InlineData($"{Second}\n{First}\n{Second}\n", "1 row(s)", "line 3", "id = b")]
    public async Task Rows_that_repeat_a_key_are_reported(string input, string count, string line, string key)
    {
        var result = await ImportAsync(Utf8(input));
        result.Succeeded();
        Assert.All([count, line, key], part => Assert.Contains(part, result.Errors, StringComparison.Ordinal));
        Assert.Empty((await ImportAsync(Utf8($"{First}\n{Second}\n"))).Errors);
    }

    [Theory]
    [InlineData(',')]
    [InlineData('x')]
    [InlineData('"')]
    public async Task A_huge_row_is_rejected_before_all_of_it_is_read(char filler)
    {
        var table = new TableDefinition { Key = new() { Partition = { new KeyAttribute { Name = "id", Type = KeyType.String } } } };
        var file = new MemoryStream(Utf8("id,n\na,1\n" + new string(filler, 8 * RowLimitReader.MaxRowChars)));
        var rows = CsvRows.ReadAsync(file, "id,n", table, new([], null));
        var error = await Assert.ThrowsAsync<FormatException>(async () => await rows.CountAsync());
        Assert.StartsWith("line 3: the row is longer", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Repeated_keys_are_found_across_files_up_to_a_limit()
    {
        var table = new TableDefinition { Key = new() { Partition = { new KeyAttribute { Name = "id", Type = KeyType.String } } } };
        var repeated = new RepeatedKeys(maxKeys: 1);
        foreach (var file in new[] { "a.json", "b.json" })
            await repeated.TrackAsync(TableTransfer.ReadLinesAsync(new MemoryStream(Utf8($"{First}\n{Second}")), default), table, file).CountAsync();
        Assert.Equal(
            [
                "1 row(s) had the key of an earlier row and replaced its item. The first is line 1 of b.json, with id = 007.",
                "Only the first 1 distinct keys were checked for duplicates.",
            ],
            repeated.Report());
    }

    [Fact]
    public async Task An_invalid_attribute_of_a_JSON_item_is_named_without_a_type_name()
    {
        var result = await _ctl.RunAsync("table", "put-item", "-t", _table, "-d", """{"id":"h","n":1e400}""");
        Assert.Contains("item.n: ", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_help_explains_which_option_the_shared_alias_means() =>
        Assert.Contains("not --timeout", (await _ctl.RunAsync("table", "import", "--help")).Succeeded(), StringComparison.Ordinal);

    Task<CommandResult> ImportAsync(byte[] input, params string[] more) =>
        (_ctl with { Input = input }).RunAsync(["table", "import", "-t", _table, .. more]);

    async Task AssertItemsAsync(params string[] expected)
    {
        var lines = (await _ctl.RunAsync("table", "export", "-t", _table)).Succeeded().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(expected.Length, lines.Length);
        foreach (var item in expected) Assert.Contains(lines, line => JsonElement.DeepEquals(JsonElement.Parse(line), JsonElement.Parse(item)));
    }

    static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    static byte[] Gzip(byte[] content)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal)) gzip.Write(content);
        return packed.ToArray();
    }
}
