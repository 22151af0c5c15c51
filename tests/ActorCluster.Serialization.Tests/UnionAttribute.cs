namespace System.Runtime.CompilerServices;

/// <summary>The attribute with which C# 15 marks a union. It is part of .NET 11.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct)]
sealed class UnionAttribute : Attribute;
