using ActorCluster.Cli.Dev;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace ActorCluster.Cli.Tests;

/// <summary>The output that <c>actorctl dev</c> shows without <c>--logs</c>.</summary>
public class DevErrorTests
{
    [Theory]
    [InlineData(ConsoleFormatterNames.Simple, null, false)]
    [InlineData(ConsoleFormatterNames.Simple, "HH:mm:ss ", false)]
    [InlineData(ConsoleFormatterNames.Simple, "HH:mm:ss", true)]
    [InlineData(ConsoleFormatterNames.Json, null, false)]
    [InlineData(ConsoleFormatterNames.Systemd, null, false)]
    public void Errors_are_shown_completely_in_each_format_of_dotnet(string format, string? timestamp, bool hasColors)
    {
        var colors = hasColors ? LoggerColorBehavior.Enabled : LoggerColorBehavior.Disabled;
        using var services = new ServiceCollection()
            .AddLogging(logs => logs.AddSimpleConsole(console => (console.TimestampFormat, console.ColorBehavior) = (timestamp, colors)))
            .BuildServiceProvider();
        var formatter = services.GetServices<ConsoleFormatter>().Single(candidate => candidate.Name == format);
        var exception = Record.Exception(() => Convert.FromHexString("not hexadecimal"));
        var filter = new ErrorFilter();

        foreach (var level in (LogLevel[])[LogLevel.Information, LogLevel.Error, LogLevel.Warning, LogLevel.Critical, LogLevel.Debug])
        {
            using var text = new StringWriter();
            var entry = new LogEntry<string>(level, "Shop.Cart", 7, "calls may fail now\nfail: quoted\ninfo: quoted", exception, (state, _) => state);
            formatter.Write(entry, scopeProvider: null, text);
            var lines = text.ToString().TrimEnd().ReplaceLineEndings("\n").Split('\n');

            Assert.Equal(level >= LogLevel.Error ? lines : [], lines.Where(filter.Accepts).ToArray());
        }
    }

    [Theory]
    [InlineData("2026-03-01T12:00:00.123Z fail RaftHost: info: text", 1)]
    [InlineData("2026-03-01T12:00:00.123Z crit RaftHost: text", 1)]
    [InlineData("2026-03-01T12:00:00.123Z warn RaftHost: calls fail until it returns", 0)]
    [InlineData("fail: Shop[0]\n      text\nprinted by the application\n  and indented", 2)]
    [InlineData("[12:00:00 ERR] text\nSystem.Exception: cause\n   at Shop.Main()\n[12:00:01 INF] text\nmore text", 3)]
    public void Only_the_lines_of_an_error_are_shown(string output, int count)
    {
        var lines = output.Split('\n');

        Assert.Equal(lines[..count], lines.Where(new ErrorFilter().Accepts).ToArray());
    }
}
