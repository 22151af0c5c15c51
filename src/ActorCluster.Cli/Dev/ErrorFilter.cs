using System.Text.RegularExpressions;

namespace ActorCluster.Cli.Dev;

/// <summary>Selects the log entries of the levels Error and Critical from the standard output of one process, with all their lines.</summary>
sealed partial class ErrorFilter
{
    bool _isInError;

    /// <summary>Whether the current entry is from Serilog, which does not indent an exception.</summary>
    bool _continuesUnindented;

    /// <summary>Returns whether the next line belongs to an error.</summary>
    public bool Accepts(string line)
    {
        // An indented line continues its entry, even if it quotes another one.
        if (line.Length == 0 || char.IsWhiteSpace(line[0])) return _isInError;

        var header = Header().Match(Colors().Replace(line, ""));
        if (header.Success) (_isInError, _continuesUnindented) = (header.Groups["error"].Success, header.Groups["serilog"].Success);
        else if (!_continuesUnindented) _isInError = false;
        return _isInError;
    }

    /// <summary>Matches the level of an entry. The first match counts, because a message can contain anything.</summary>
    [GeneratedRegex(
        """
        (?<![a-z]) (trce|dbug|info|warn|(?<error>fail|crit)) :\x20                            # .NET's default format, after any timestamp
        | ^\S+Z\x20 (trce|dbug|info|warn|(?<error>fail|crit)) \x20                            # the standalone node
        | "LogLevel":" (Trace|Debug|Information|Warning|(?<error>Error|Critical)) "           # .NET's JSON format
        | ^< ([4-7]|(?<error>[0-3])) >                                                        # .NET's systemd format
        | ^(?<serilog>\[[\d:.]+\x20) (VRB|DBG|INF|WRN|(?<error>ERR|FTL)) \]                   # Serilog's default format
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex Header();

    [GeneratedRegex(@"\e\[[\d;]*m", RegexOptions.None, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex Colors();
}
