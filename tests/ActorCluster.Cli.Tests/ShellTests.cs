using Spectre.Console;

namespace ActorCluster.Cli.Tests;

public sealed class ShellTests
{
    [Fact]
    public async Task Commands_come_line_by_line_with_the_options_of_the_shell()
    {
        const string lines = "\n# what is there\nprofile list\nshell\nmembrs\nexit\nprofile list\n";
        var (code, output, errors) = await RunAsync(lines, "shell", "--json");
        Assert.Equal(ActorCtl.WrongUsage, code);
        Assert.Equal("{}", output.Trim()); // once, and as JSON
        Assert.Contains("already in the shell", errors, StringComparison.Ordinal);
        Assert.Contains("members", errors, StringComparison.Ordinal); // what was meant
    }

    [Fact]
    public async Task It_ends_with_its_input() => Assert.Equal(ActorCtl.Done, (await RunAsync("profile list", "shell")).Code);

    [Fact]
    public async Task A_script_continues_after_a_failed_line_and_exits_with_its_code()
    {
        var (code, output, _) = await RunAsync("membrs\nprofile list\n", "shell", "--json");
        Assert.Equal((ActorCtl.WrongUsage, "{}"), (code, output.Trim()));
    }

    [Theory]
    [InlineData("""put k {"a":"b"}""", "put", "k", """{"a":"b"}""")]
    [InlineData("""-d  '{"a": "it''s"}' "" it's""", "-d", """{"a": "it's"}""", "", "it's")]
    [InlineData("take \"C:\\my backups\\\"", "take", @"C:\my backups\")]
    public void Input_is_taken_literally(string line, params string[] words) => Assert.Equal(words, ShellWords.Of(line));

    [Fact]
    public async Task A_quote_that_is_not_closed_is_named()
    {
        var (code, _, errors) = await RunAsync("kv put k 'v", "shell");
        Assert.Equal((ActorCtl.WrongUsage, "the ' at column 10 is not closed"), (code, errors.Trim()));
    }

    static async Task<(int Code, string Output, string Errors)> RunAsync(string input, params string[] args)
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No });
        var nowhere = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString("N"), "profiles.json");
        var ctl = new ActorCtl(output, errors, console, name => name == "ACTORCTL_PROFILES" ? nowhere : null)
        {
            Input = new StringReader(input),
            IsForPeople = false,
        };
        var code = await ctl.RunAsync(args, default);
        return (code, output.ToString(), errors.ToString());
    }
}
