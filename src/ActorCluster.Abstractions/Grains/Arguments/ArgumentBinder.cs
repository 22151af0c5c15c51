using System.Text.Json;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster;

/// <summary>
/// Matches the arguments of one call with this version's parameters.
/// Invariant: every argument is bound, has its default value, or belongs to a parameter that is declared as removed. Otherwise the call fails.
/// </summary>
sealed class ArgumentBinder
{
    readonly MethodContract _method;
    readonly JsonElement _json;
    readonly bool _isHandWritten;
    readonly Dictionary<ParameterContract, ByteString> _named = [];
    readonly List<string> _unknown = [];

    ArgumentBinder(MethodContract method, JsonElement json, bool isHandWritten) => (_method, _json, _isHandWritten) = (method, json, isHandWritten);

    /// <summary>The parameter whose value the whole JSON is. Null if the arguments are named, or if there are none.</summary>
    public ParameterContract? Bare { get; private set; }

    /// <summary>Binds a call whose signature says which parameters the caller has.</summary>
    /// <exception cref="NotDeployedException">The call has an argument that this version does not know.</exception>
    /// <exception cref="InvalidDataException">A required argument is missing.</exception>
    public static ArgumentBinder Bind(MethodContract method, JsonElement json, CallSignature signature)
    {
        var binder = new ArgumentBinder(method, json, isHandWritten: false);
        var arguments = signature.Arguments.ToList();
        if (arguments.Count > 1 && json.ValueKind != JsonValueKind.Object)
            throw new InvalidDataException($"The arguments of {method} are not a JSON object.");
        foreach (var (name, isDefault) in arguments)
        {
            // The name of the only parameter can change freely, because no other parameter can be meant.
            var isOnly = arguments.Count == 1 && method.Parameters.Count == 1 && !method.IsRemoved(name);
            if ((isOnly ? method.Parameters[0] : method.Find(name)) is not { } parameter) binder.AddUnknown(name, isDefault);
            else if (arguments.Count == 1) binder.Bare = parameter;
            else binder.Set(parameter, json.TryGetProperty(name, out var value) ? JsonMembers.Raw(value) : parameter.Zero);
        }

        return binder.Checked();
    }

    /// <summary>Binds a call without a signature. An undefined <paramref name="json"/> means that the call has no arguments.</summary>
    /// <exception cref="NotDeployedException">A program sent an argument that this version does not know.</exception>
    /// <exception cref="InvalidDataException">A required argument is missing, or hand-written JSON has an unknown name.</exception>
    public static ArgumentBinder Bind(MethodContract method, JsonElement json, bool isHandWritten)
    {
        var binder = new ArgumentBinder(method, json, isHandWritten);
        if (ArgumentForm.IsNamed(method, json, isHandWritten)) binder.AddNamed();
        else if (json.ValueKind != JsonValueKind.Undefined) binder.AddBare();
        return binder.Checked();
    }

    /// <summary>Returns the named arguments as a JSON object in which every parameter has a value.</summary>
    public ByteString ToObject(Func<ParameterContract, string> nameOf) => JsonMembers.Join(
        _method.Parameters.Select(parameter => (nameOf(parameter), _named.GetValueOrDefault(parameter) ?? parameter.Default)),
        _named.Count > 0 ? _json : default,
        name => _method.Find(name) is { } parameter ? nameOf(parameter) : null);

    /// <summary>Rejects an argument that lacks a value for which its type has no default.</summary>
    /// <exception cref="InvalidDataException">A value is missing.</exception>
    public void CheckComplete()
    {
        if (Bare is { } only) CheckComplete(only, JsonMembers.Raw(_json));
        foreach (var (parameter, value) in _named) CheckComplete(parameter, value);
    }

    void CheckComplete(ParameterContract parameter, ByteString value)
    {
        try
        {
            new EditableJson(GrainJsonAttribute.SerializerOf(_method.Interface).Catalog, parameter.Type).CheckComplete(value.Memory);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"Invalid argument '{parameter.Name}' of {_method}: {e.Message}.", e);
        }
    }

    void AddBare()
    {
        if (_method.Parameters.Count > 0) CheckMembers(Bare = _method.Parameters[0], _json);
        else if (!_method.HasRemovedParameters) AddUnknown("(unnamed)", IsIgnorable(_json));
    }

    void AddNamed()
    {
        foreach (var property in JsonMembers.DataOf(_json))
        {
            if (_method.Find(property.Name) is not { } parameter)
            {
                AddUnknown(property.Name, IsIgnorable(property.Value));
                continue;
            }

            CheckMembers(parameter, property.Value);
            Set(parameter, JsonMembers.Raw(property.Value));
        }

        if (_isHandWritten || _method.Parameters.Count < 2) return;
        foreach (var parameter in _method.Parameters.Where(p => p.IsOmittedWhenZero && !p.IsAdded)) _named.TryAdd(parameter, parameter.Zero);
    }

    /// <summary>A message that release 0.2.0 has stored does not say which arguments have their defaults, so only null can be ignored.</summary>
    bool IsIgnorable(JsonElement value) => !_isHandWritten && value.ValueKind == JsonValueKind.Null;

    void AddUnknown(string name, bool isDefault)
    {
        if (!isDefault && !_method.IsRemoved(name)) _unknown.Add(name);
    }

    void CheckMembers(ParameterContract parameter, JsonElement value)
    {
        if (_isHandWritten && JsonMembers.FindUnknown(parameter.Type, value, _method.Options) is { } unknown)
            throw new InvalidDataException($"Invalid argument '{parameter.Name}' of {_method}: {unknown}.");
    }

    void Set(ParameterContract parameter, ByteString value)
    {
        if (!_named.TryAdd(parameter, value)) throw new InvalidDataException($"The argument '{parameter.Name}' of {_method} is given twice.");
    }

    ArgumentBinder Checked()
    {
        var missing = _method.Parameters.Where(p => p.IsRequired && p != Bare && !_named.ContainsKey(p)).Select(p => p.Name).ToList();
        if (_unknown.Count == 0)
            return missing.Count == 0 ? this : throw new InvalidDataException($"The required argument {Quote(missing)} of {_method} is missing.");

        var problem = $"{_method} has no parameter {Quote(_unknown)}{(missing.Count > 0 ? $", and the argument {Quote(missing)} is missing" : "")}.";
        if (_isHandWritten) throw new InvalidDataException(problem);
        throw new NotDeployedException(
            $"{problem} Deploy the caller's version here, or declare a renamed parameter with [WireAlias] or a removed one with [WireRemoved].");
    }

    static string Quote(List<string> names) => string.Join(", ", names.Take(8).Select(JsonMembers.Quote));
}
