using System.ComponentModel.DataAnnotations;
using System.Security.Cryptography;
using Edge.Contracts;
using EdgeAgent.Sync;
using Microsoft.Extensions.Options;

namespace EdgeAgent;

/// <summary>The <c>Agent</c> configuration section, read from the command line, the environment (<c>Agent__Name</c>) or appsettings.json.</summary>
public sealed class AgentOptions
{
    public const string Section = "Agent";

    /// <summary>The comma-separated addresses of the control plane's nodes. One reachable node is enough.</summary>
    [Required]
    public string ControlPlane { get; set; } = "";

    [Required, StringLength(255)]
    public string Name { get; set; } = System.Environment.MachineName;

    [Required, StringLength(100)]
    public string Region { get; set; } = "";

    /// <summary>The labels that deployment and route selectors can match, in addition to the region.</summary>
    public Dictionary<string, string> Labels { get; set; } = [];

    /// <summary>The API key to register with, if the control plane requires one.</summary>
    public string? ApiKey { get; set; }

    /// <summary>The PEM file with the client certificate that the node presents to the control plane, or null to present none.</summary>
    public string? Certificate { get; set; }

    /// <summary>The PEM file with the certificate's private key, or null if the key is in the certificate file.</summary>
    public string? CertificateKey { get; set; }

    /// <summary>
    /// The PEM file with the certificate authorities trusted for the control plane's certificate, or null to use the machine's trust store.
    /// </summary>
    public string? Authority { get; set; }

    /// <summary>The URL on which functions are served.</summary>
    [Required]
    public string Listen { get; set; } = "http://127.0.0.1:3000";

    /// <summary>The URL of the operator endpoints, /health and /metrics.</summary>
    [Required]
    public string Operators { get; set; } = "http://127.0.0.1:9090";

    /// <summary>The origins whose web pages may call functions, as text or as a list. The origin check reads this section itself.</summary>
    public IConfigurationSection? AllowedOrigins { get; set; }

    /// <summary>Variables that functions see by WASI. They see no others.</summary>
    public Dictionary<string, string> Environment { get; set; } = [];

    /// <summary>The origins that functions may call through <c>edge.http_fetch</c>, such as https://api.example. Empty by default.</summary>
    public List<Uri> Fetch { get; set; } = [];

    /// <summary>
    /// The MQTT broker on which the control plane announces changes (mqtt://host:1883 or mqtts://…), or null to learn of changes from heartbeats
    /// only.
    /// </summary>
    public Uri? Mqtt { get; set; }

    /// <summary>The data directory, or null for data/NAME.</summary>
    public string? DataDirectory { get; set; }

    [Range(typeof(TimeSpan), "00:00:00.010", "01:00:00")]
    public TimeSpan Heartbeat { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The period after a version goes live during which it is rolled back to the previous version if it fails.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "1.00:00:00")]
    public TimeSpan Probation { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>The initial retry delay. The delay grows to at most one minute.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "00:01:00")]
    public TimeSpan Retry { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The minimum number of instances kept per function, however long they are idle.</summary>
    [Range(0, 1000)]
    public int FewestInstances { get; set; } = 1;

    /// <summary>The maximum number of instances per function.</summary>
    [Range(1, 1000)]
    public int MostInstances { get; set; } = 10;

    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00")]
    public TimeSpan IdleFor { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>The memory budget for idle instances. Above 80% of it, the least recently used instances are evicted.</summary>
    [Range(1, 1_000_000)]
    public int MemoryMb { get; set; } = 1024;

    /// <summary>The size limit of the on-disk module cache.</summary>
    [Range(1, 10_000_000)]
    public int CacheMb { get; set; } = 10 * 1024;

    /// <summary>The maximum size of a request body.</summary>
    [Range(1, 100_000_000)]
    public int MostBodyBytes { get; set; } = 1 << 20;

    /// <summary>The control plane addresses as configured. An invalid address fails startup.</summary>
    internal IReadOnlyList<string> ControlPlaneTexts =>
        ControlPlane.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public IReadOnlyList<Uri> ControlPlaneNodes => [.. ControlPlaneTexts.Select(node => new Uri(node))];

    public string DataFolder => Path.GetFullPath(DataDirectory ?? Path.Combine("data", Name));
}

/// <summary>Validates the agent's options and reports each invalid setting by its command-line name.</summary>
public sealed class AgentOptionsCheck : IValidateOptions<AgentOptions>
{
    /// <summary>Rejects the settings that the binder would ignore or fail on.</summary>
    /// <exception cref="OptionsValidationException">A setting is misspelled, or its value cannot be converted.</exception>
    public static void ThrowIfUnreadable(IConfiguration settings)
    {
        try
        {
            settings.GetSection(AgentOptions.Section).Get<AgentOptions>(binder => binder.ErrorOnUnknownConfiguration = true);
            foreach (var level in settings.GetSection("Logging:LogLevel").GetChildren()) level.Get<LogLevel?>();
        }
        catch (InvalidOperationException e)
        {
            throw new OptionsValidationException(AgentOptions.Section, typeof(AgentOptions), [$"A setting is unknown or invalid: {e.Message}"]);
        }
    }

    public ValidateOptionsResult Validate(string? name, AgentOptions options)
    {
        List<ValidationResult> problems = [];
        Validator.TryValidateObject(options, new ValidationContext(options), problems, validateAllProperties: true);
        var functions = PortOf(options.Listen, nameof(options.Listen), problems);
        var operators = PortOf(options.Operators, nameof(options.Operators), problems);
        if (functions == operators && functions > 0)
            problems.Add(new ValidationResult($"port {functions} is already used for functions", [nameof(options.Operators)]));
        foreach (var node in options.ControlPlaneTexts.DefaultIfEmpty(options.ControlPlane).Where(node => node.Length > 0))
        {
            if (!Uri.TryCreate(node, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
                problems.Add(new ValidationResult(
                    $"\"{node}\" is not a valid address; expected a URL such as http://10.0.0.1:8000",
                    [nameof(options.ControlPlane)]));
        }

        if (options.Mqtt is { } broker && !MqttBroker.IsAddress(broker))
            problems.Add(new ValidationResult($"expected {MqttBroker.AddressFormat}", [nameof(options.Mqtt)]));
        try
        {
            ControlPlaneTls.OptionsOf(options);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            var setting = options.Certificate is null ? nameof(options.Authority) : nameof(options.Certificate);
            problems.Add(new ValidationResult(e.Message, [setting]));
        }

        return problems.Count == 0
            ? ValidateOptionsResult.Success
            : ValidateOptionsResult.Fail(problems.Select(p => $"--{AgentOptions.Section}:{p.MemberNames.First()}: {p.ErrorMessage}"));
    }

    static int PortOf(string address, string setting, List<ValidationResult> problems)
    {
        try
        {
            return BindingAddress.Parse(address).Port;
        }
        catch (FormatException e)
        {
            problems.Add(new ValidationResult(e.Message, [setting]));
            return 0;
        }
    }
}
