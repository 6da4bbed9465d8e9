<%@ page contentType="text/html; charset=utf-8" import="java.net.URI" %><!doctype html>
<% URI cart = URI.create(request.getRequestURL().toString()).resolve("cart.jsp"); %>
<title>Teas</title>
<h1>Teas</h1>
<a href="<%= response.encodeURL(cart.toString()) %>">Cart</a>
