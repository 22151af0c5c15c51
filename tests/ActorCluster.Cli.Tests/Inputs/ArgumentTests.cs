using System.Text;

namespace ActorCluster.Cli.Tests.Inputs;

/// <summary>Arguments, secrets and profiles are used as given, or rejected.</summary>
public sealed class ArgumentTests(HostedNode node) : IClassFixture<HostedNode>, IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("actorctl-arguments-").FullName;
    readonly CommandLine _ctl = new(node.Address);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("@FILE")]
    [InlineData("@no-such-file")]
    [InlineData("/h")]
    [InlineData("/?")]
    public async Task A_value_is_stored_as_typed(string value)
    {
        value = value.Replace("FILE", Write("team", "content"u8), StringComparison.Ordinal);
        (await _ctl.RunAsync("kv", "put", value, value)).Succeeded();
        Assert.Equal(value, (await _ctl.RunAsync("kv", "get", value)).Succeeded());
        Assert.Contains(value, (await _ctl.RunAsync("kv", "list", "--keys")).Succeeded().Split('\n'));
    }

    [Theory]
    [InlineData("kv put c v --if-absent --if-version 3", "--if-version")]
    [InlineData("kv list --limit -1", "--limit")]
    [InlineData("members --timeout 1,5", "--timeout")]
    [InlineData("grain call counter a Get --idempotency-key größe", "--idempotency-key")]
    public async Task An_option_that_cannot_be_honored_is_rejected(string line, string option) =>
        (await _ctl.RunAsync(line.Split(' '))).FailedWith(ActorCtl.WrongUsage, option);

    [Theory]
    [InlineData("kv put misspelled --if-absnet", "--if-absnet")]
    [InlineData("kv list --revrese", "--revrese")]
    [InlineData("kv lock free --tll=5s -- true", "--tll")]
    [InlineData("table import -t orders a.csv --fromat csv", "--fromat")]
    public async Task A_misspelled_option_is_not_taken_for_a_value(string line, string option) =>
        (await _ctl.RunAsync(line.Split(' '))).FailedWith(ActorCtl.WrongUsage, $"'{option}'", "put -- before it");

    [Theory]
    [InlineData("--", "--if-absnet")]
    [InlineData("-5")]
    [InlineData("-----BEGIN")]
    [InlineData("--not an option")]
    public async Task A_value_can_begin_with_hyphens(params string[] value)
    {
        (await _ctl.RunAsync(["kv", "put", "hyphens", .. value])).Succeeded();
        Assert.Equal(value[^1], (await _ctl.RunAsync("kv", "get", "hyphens")).Succeeded());
    }

    [Fact]
    public async Task The_options_of_a_program_that_runs_under_a_lock_are_its_own() =>
        (await _ctl.RunAsync("kv", "lock", "program", "dotnet", "--list-runtimes")).Succeeded();

    [Fact]
    public async Task A_directory_is_not_imported() =>
        (await _ctl.RunAsync("table", "import", "-t", "orders", _folder)).FailedWith(ActorCtl.Failed, "is a directory");

    [Fact]
    public async Task An_unpaired_surrogate_is_rejected() =>
        (await _ctl.RunAsync("kv", "put", "surrogate", "a\ud800")).FailedWith(ActorCtl.WrongUsage, "Argument 4");

    [Fact]
    public async Task The_program_reads_and_writes_UTF8_through_a_pipe_in_any_locale()
    {
        if (!OperatingSystem.IsLinux()) return;
        const string script = @"\357\273\277kv put locale \346\227\245\r\nkv list locale\n";
        var result = await _ctl.RunProcessAsync($"export LC_ALL=en_US.ISO-8859-1; printf '{script}' | actorctl shell");
        Assert.EndsWith("\nlocale\t日\n", result.Succeeded(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_shell_reads_a_script_with_a_byte_order_mark_and_stops_at_invalid_bytes()
    {
        (await (_ctl with { Input = Encoding.Unicode.GetBytes("\ufeffkv put script 日\r\n") }).RunAsync("shell")).Succeeded();
        (await (_ctl with { Input = Encoding.Latin1.GetBytes("kv put script café\n") }).RunAsync("shell")).FailedWith(ActorCtl.Failed, "as UTF-8");
        Assert.Equal("日", (await _ctl.RunAsync("kv", "get", "script")).Succeeded());
    }

    [Fact]
    public async Task An_item_keeps_large_numbers_and_is_rejected_if_it_would_be_changed()
    {
        const string large = "12345678901234567890123456789012345678";
        (await _ctl.RunAsync("table", "create-table", "-t", "exact", "--partition-key-name", "n:N")).Succeeded();
        (await PutAsync($$"""{"n":{{large}},"f":0.1000000000000000000001}""")).Succeeded();
        var item = (await _ctl.RunAsync("table", "get-item", "-t", "exact", "-p", large)).Succeeded();
        Assert.Contains(large, item, StringComparison.Ordinal);
        Assert.Contains("0.1000000000000000000001", item, StringComparison.Ordinal);

        (await PutAsync("""{"n":1,"a":1,"a":2}""")).FailedWith(ActorCtl.Failed, "'a'");
        (await PutAsync("""{"n":1,"a":"\ud800"}""")).FailedWith(ActorCtl.Failed, "surrogate");

        Task<CommandResult> PutAsync(string json) => _ctl.RunAsync("table", "put-item", "-t", "exact", "-d", json);
    }

    [Theory]
    [InlineData("kv put shell 'it's'", "column 17")]
    [InlineData("kv put shell -\nthe next line", "standard input")]
    public async Task The_shell_rejects_a_line_that_it_would_misread(string lines, string cause)
    {
        var result = await (_ctl with { Input = Encoding.UTF8.GetBytes(lines) }).RunAsync("shell");
        Assert.Contains(cause, result.Errors, StringComparison.Ordinal);
        Assert.Equal("", result.Output);
    }

    [Fact]
    public async Task The_shell_keeps_a_no_break_space()
    {
        (await (_ctl with { Input = Encoding.UTF8.GetBytes("kv put price 5\u00a0€\u00a0") }).RunAsync("shell")).Succeeded();
        Assert.Equal("5\u00a0€\u00a0", (await _ctl.RunAsync("kv", "get", "price")).Succeeded());
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void A_token_file_may_have_a_byte_order_mark_and_CRLF(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        Assert.Equal("actk_secret", TokenOf(null, "--token-file", Write("token", encoding.GetBytes("\ufeffactk_secret\r\n"))));
        Assert.Equal("actk_secret", TokenOf("actk_secret\r"));
        Assert.Contains("--token-file", Assert.Throws<FormatException>(() => TokenOf("\ufeffactk_secret")).Message, StringComparison.Ordinal);

        static string? TokenOf(string? variable, params string[] args)
        {
            var token = new TokenArguments(_ => variable);
            return token.Of(new System.CommandLine.RootCommand { token.File }.Parse(args));
        }
    }

    [Fact]
    public async Task An_unusable_token_is_rejected_and_not_printed()
    {
        string[] files = [Write("empty", "\r\n"u8), Write("wide", Encoding.Unicode.GetBytes("actk_secret")), "actk_secret"];
        foreach (var file in files)
        {
            var result = await _ctl.RunAsync("members", "--token-file", file);
            result.FailedWith(ActorCtl.Failed, "token");
            Assert.DoesNotContain("secret", result.Errors.Replace("\\u0000", "", StringComparison.Ordinal), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_profile_drops_no_setting_silently()
    {
        var ctl = _ctl with { Variables = new() { ["ACTORCTL_PROFILES"] = Path.Combine(_folder, "profiles.json") } };
        (await ctl.RunAsync("profile", "set", "p", "--node", "127.0.0.1:1", "--token-file", "t")).FailedWith(ActorCtl.Failed, "--node");
        (await ctl.RunAsync("profile", "set", "p", "--seeds", "127.0.0.1:1")).Succeeded();
        Assert.Contains("seeds", (await ctl.RunAsync("profile", "set", "p", "--token-file", "t")).Errors, StringComparison.Ordinal);

        foreach (var json in new[] { """{"p":null}""", """{"p":{"seeds":null}}""", """{"p":{"seeds":"a:1"},"p":{"seeds":"b:1"}}""" })
        {
            Write("profiles.json", Encoding.UTF8.GetBytes(json));
            (await ctl.RunAsync("profile", "list")).FailedWith(ActorCtl.Failed, "profiles.json");
        }

        Write("profiles.json", Encoding.Latin1.GetBytes("""{"p":{"seeds":"café:1"}}"""));
        (await ctl.RunAsync("profile", "list")).FailedWith(ActorCtl.Failed, "profiles.json", "UTF-8");
    }

    string Write(string name, ReadOnlySpan<byte> content)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllBytes(path, content);
        return path;
    }
}
