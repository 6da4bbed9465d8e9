<%@ page contentType="text/html; charset=utf-8" %><!doctype html>
<title>Teas</title>
<h1>Teas</h1>
<a href="<%= response.encodeURL("cart.jsp") %>">Cart</a>
