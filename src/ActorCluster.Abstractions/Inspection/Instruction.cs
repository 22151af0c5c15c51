using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Serialization;

/// <summary>One IL instruction.</summary>
/// <param name="Code">The operation.</param>
/// <param name="Method">The method that contains it.</param>
/// <param name="Token">The metadata token of its field, method or type, or 0 if it has none.</param>
readonly record struct Instruction(OpCode Code, MethodBase Method, int Token)
{
    /// <summary>Gets the field, the method or the type that the instruction names, or null. Resolving it may load an assembly.</summary>
    public MemberInfo? Member => Token == 0
        ? null
        : Method.Module.ResolveMember(
            Token, Method.DeclaringType!.GetGenericArguments(), Method.IsGenericMethod ? Method.GetGenericArguments() : null);

    /// <summary>Gets the position of the argument that the instruction uses, or null. In an instance method, 0 is <c>this</c>.</summary>
    public int? Argument { get; init; }

    /// <summary>Returns the instruction with its member, which is null if it belongs to a library that is not deployed.</summary>
    public ResolvedInstruction Resolve()
    {
        try
        {
            return new(Code, Member);
        }
        catch (Exception e) when (MethodCode.IsLoadFailure(e))
        {
            return new(Code, Member: null);
        }
    }
}

/// <summary>An operation, and the field, the method or the type that it names, if any.</summary>
readonly record struct ResolvedInstruction(OpCode Code, MemberInfo? Member);
