namespace ActorCluster.Workflows;

/// <summary>The code that serves one type of query or update.</summary>
/// <param name="Request">The type of the request.</param>
/// <param name="RunAsync">Returns the serialized result.</param>
/// <param name="Validate">Throws if an update must be rejected.</param>
sealed record Handler(Type Request, Func<object, Task<string>> RunAsync, Action<object>? Validate = null)
{
    /// <summary>Reads a request, and checks it for unknown properties if a user has written it.</summary>
    public (object Value, string Json) Read(SignalWorkflow request, string what)
    {
        if (!SignalTypes.Is(request, Request)) throw new ArgumentException($"The {what} is another type than {Request}, with the same name.");
        var json = request.IsSerialized ? SignalTypes.JsonOf(request) : Payload.Of(Request).Normalize(request.Value, what);
        return (Payload.Of(Request).Read(json) ?? throw new ArgumentException($"The {what} cannot be null."), json);
    }
}

/// <summary>The handlers of queries or of updates that the code has registered. Users type their names, so letter case is ignored.</summary>
/// <param name="what">The word for the requests in messages.</param>
sealed class Handlers(string what)
{
    readonly SortedDictionary<string, Handler> _byName = new(StringComparer.OrdinalIgnoreCase);

    /// <exception cref="InvalidOperationException">Another type with the same name has a handler.</exception>
    public void Set(Handler handler)
    {
        var name = SignalTypes.NameOf(handler.Request);
        if (_byName.TryGetValue(name, out var other) && other.Request != handler.Request)
            throw new InvalidOperationException($"{handler.Request} and {other.Request} have the same name. Add [WireName] to one.");
        _byName[name] = handler;
    }

    /// <exception cref="ArgumentException">The code has not registered that handler.</exception>
    public Handler Get(string name) => _byName.GetValueOrDefault(name) ?? throw new ArgumentException(
        $"The workflow has no handler for the {what} '{name}' at present; it has {(_byName.Count > 0 ? string.Join(", ", _byName.Keys) : "none")}.");
}

/// <summary>What the code has decided about a pending update. It is valid until the code runs again.</summary>
/// <param name="Id">The ID of the update.</param>
/// <param name="Position">The position at which the validator ran.</param>
/// <param name="Accepted">The entry that starts the handler, or null.</param>
/// <param name="Rejection">Why the handler must not run, or null.</param>
sealed record Verdict(string Id, int Position, Entry? Accepted, Error? Rejection);
