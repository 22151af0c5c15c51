using ActorCluster.Cli.Completion;
using Spectre.Console;

namespace ActorCluster.Cli.Tests;

public class CompletionTests
{
    static readonly ActorCtl Ctl = new(
        TextWriter.Null,
        TextWriter.Null,
        AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(TextWriter.Null), Ansi = AnsiSupport.No }),
        _ => null);

    [Theory]
    [InlineData("mem", "members")]
    [InlineData("kv l", "lease,list,lock")]
    [InlineData("quarantine ", "lift,list")]
    [InlineData("kv put a b --if", "--if-absent,--if-version")]
    [InlineData("members --see", "--seeds")]
    [InlineData("completion f", "fish")]
    [InlineData("token create shop --role ", "application,operator,reader,writer")]
    [InlineData("applications ", "remove")]
    [InlineData("comple", "completion")]
    public void A_line_completes_to_existing_commands_and_options(string line, string words) =>
        Assert.Equal(words.Split(','), Completions.Of(Ctl.Root, line).Select(c => c.Word).Order(StringComparer.Ordinal));

    [Fact]
    public void Completions_have_descriptions() => Assert.Equal("reads a value", Completions.Of(Ctl.Root, "kv ge").Single().Meaning);

    [Fact]
    public async Task A_typo_gets_a_suggestion()
    {
        using var errors = new StringWriter();
        var ctl = new ActorCtl(TextWriter.Null, errors, AnsiConsole.Console, _ => null);
        Assert.Equal(ActorCtl.WrongUsage, await ctl.RunAsync(["membres"], default));
        Assert.Contains("\nmembers\n", errors.ToString().ReplaceLineEndings("\n"), StringComparison.Ordinal);
    }
}
