namespace Programs.Hosting;

/// <summary>The result of one execution of a program in one process.</summary>
sealed record Measurement(string Program, int Scale, long Bytes, string? Error, string[] Warnings)
{
    /// <summary>The name under which the node's own startup is reported.</summary>
    public const string Startup = "Startup";
}
