namespace EdgeAgent.Routing;

/// <summary>A route's path pattern, such as <c>/exact</c>, <c>/users/:id</c> or <c>/static/*</c>.</summary>
public sealed class RoutePattern
{
    /// <summary>The name of the request parameter that holds the text matched by the wildcard.</summary>
    public const string Rest = "*";

    readonly string[] _segments;
    readonly bool _takesRest;

    public RoutePattern(string path)
    {
        _takesRest = path.EndsWith("/*", StringComparison.Ordinal);
        _segments = (_takesRest ? path[..^2] : path).Split('/');
    }

    /// <returns>The path parameters by name, or null if the path does not match.</returns>
    public IReadOnlyDictionary<string, string>? Match(string path)
    {
        var segments = path.Split('/', _takesRest ? _segments.Length + 1 : int.MaxValue);
        if (segments.Length != _segments.Length + (_takesRest ? 1 : 0)) return null;
        Dictionary<string, string>? parameters = null;
        for (var i = 0; i < _segments.Length; i++)
        {
            var (wanted, given) = (_segments[i], segments[i]);
            if (!wanted.StartsWith(':'))
            {
                if (wanted != given) return null;
                continue;
            }

            if (given.Length == 0) return null;
            (parameters ??= [])[wanted[1..]] = given;
        }

        if (_takesRest) (parameters ??= [])[Rest] = segments[^1];
        return parameters ?? NoParameters;
    }

    static readonly Dictionary<string, string> NoParameters = [];
}
